import { useState } from 'react';
import { useIntents, usePrefixes, useRejected, useStatus } from 'varve-local/react';
import { AddForm, Project, ProjectName } from './Project.tsx';
import { type Session, signIn, signOut } from './session.ts';

export function App(session: Session) {
  const { varve } = session;
  const shared = usePrefixes(varve, 'projects/').map(({ prefix }) => prefix);
  const requested = useIntents(varve)
    .filter(({ type, state }) => type === 'CreateProject' && state === 'pending')
    .map(({ data }) => (data as { project: string }).project);
  const projects = [...new Set([...shared, ...requested])].sort();
  const [selected, select] = useState('');
  const current = projects.includes(selected) ? selected : projects[0];

  async function create(name: string) {
    const project = `projects/${crypto.randomUUID()}/`;
    select(project);
    await varve.intend({ type: 'CreateProject', data: { project, name }, source: `${project}info`, key: 'name' });
  }

  return (
    <>
      <Header {...session} />
      <nav>
        <h3>Projects</h3>
        {projects.map((project) => (
          <button key={project} aria-current={project === current} onClick={() => select(project)}>
            <ProjectName varve={varve} project={project} />
          </button>
        ))}
        <AddForm label="New project" action="Create" onAdd={create} />
      </nav>
      <main>
        <Rejections {...session} />
        {current ? (
          <Project
            key={current}
            {...session}
            project={current}
            others={projects.filter((other) => other !== current)}
          />
        ) : (
          <p className="hint">No projects. Create one, or ask a colleague to share one with you.</p>
        )}
      </main>
    </>
  );
}

function Header({ varve, user }: Session) {
  const { state, pending, error } = useStatus(varve);
  return (
    <header>
      <h1>Field inspections</h1>
      <span role="status" className={`chip ${state}`} title={error?.detail}>
        {pending > 0 ? `${state}, ${pending} unsent` : state}
      </span>
      <b>{user}</b>
      {error?.code === 'LOGIN_FAILED' && <button onClick={() => void signIn()}>Sign in again</button>}
      <button onClick={() => void signOut(varve)}>Sign out</button>
    </header>
  );
}

function Rejections({ varve }: Session) {
  const events = useRejected(varve);
  const intents = useIntents(varve).filter(({ state }) => state === 'refused');
  if (events.length + intents.length === 0) return null;
  // Each keystroke is an event: show only the last one of each field.
  const fields = new Map(events.map((rejected) => [`${rejected.event.source} ${rejected.event.key}`, rejected]));

  async function discard() {
    for (let next; (next = varve.rejected()[0]);) await varve.discard(next.clientSeq);
    for (const { id } of intents) await varve.forget(id);
  }

  return (
    <aside className="card rejected" role="alert">
      <b>These changes were rejected</b>
      <ul>
        {[...fields.values()]
          .filter(({ event }) => !event.tombstone)
          .map(({ clientSeq, event, problem }) => (
            <li key={clientSeq}>
              {event.key}: {JSON.stringify(event.data)} (
              {problem.code === 'PERMISSION_DENIED' ? 'no access to the project' : problem.detail})
            </li>
          ))}
        {intents.map(({ id, type, reason, problem }) => (
          <li key={id}>
            {type}: {reason ?? problem?.detail}
          </li>
        ))}
      </ul>
      <div className="row">
        {events.length > 0 && <button onClick={() => void varve.retry()}>Retry</button>}
        <button onClick={() => void discard()}>Discard</button>
      </div>
    </aside>
  );
}
