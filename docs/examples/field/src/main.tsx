import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { App } from './App.tsx';
import { openSession, signIn } from './session.ts';

// Shows any action that fails, such as an append on a full disk, until the next click.
const problem = document.getElementById('problem')!;
addEventListener('unhandledrejection', ({ reason }) => (problem.textContent = String(reason)));
addEventListener('click', () => (problem.textContent = ''), { capture: true });

const welcome = (
  <div className="welcome card">
    <h1>Field inspections</h1>
    <p>Record findings with your team, with or without a signal.</p>
    <button className="primary" onClick={() => void signIn()}>
      Sign in
    </button>
  </div>
);

void openSession().then((session) =>
  createRoot(document.getElementById('root')!).render(
    <StrictMode>{session ? <App {...session} /> : welcome}</StrictMode>,
  ),
);
