import { useState } from 'react';
import type { RejectedEvent, Varve } from 'varve-local';
import { useIntents, useList, usePrefixes, useRejected, useStatus } from 'varve-local/react';
import { Overview } from './Overview.tsx';
import { AddForm, Project } from './Project.tsx';
import type { Names } from './records.ts';
import { type Session, signIn, signOut } from './session.ts';

/** The user's projects, ordered by name; undefined until the stored names are read. */
function useProjects(varve: Varve) {
  const { state, ready } = useList(varve, 'projects/', { keyPrefix: 'name' });
  const shared = usePrefixes(varve, 'projects/').map(({ prefix }) => prefix);
  const requested = useIntents(varve)
    .filter(({ type, state }) => type === 'CreateProject' && state === 'pending')
    .map(({ data }) => (data as { project: string }).project);
  if (!ready) return undefined;
  return [...new Set([...shared, ...requested])]
    .map((prefix) => {
      const info = state.get(`${prefix}info`)?.get('name')?.data as { name: string } | undefined;
      return { prefix, name: String(info?.name ?? '…') };
    })
    .sort((a, b) => a.name.localeCompare(b.name, undefined, { numeric: true }));
}

export function App(session: Session) {
  const { varve } = session;
  const projects = useProjects(varve);
  const [selected, select] = useState<string>();
  if (!projects) return <Header {...session} />;
  const current = projects.find(({ prefix }) => prefix === selected) ?? projects[0];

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
          <button key={project.prefix} aria-current={project === current} onClick={() => select(project.prefix)}>
            {project.name}
          </button>
        ))}
        <AddForm label="New project" action="Create" onAdd={create} />
      </nav>
      {/* A newly shared project may sort first, and must not replace the one being edited. */}
      <main onFocus={() => select(current?.prefix)}>
        <Rejections {...session} />
        {current ? (
          <Project
            key={current.prefix}
            {...session}
            project={current}
            others={projects.filter((other) => other !== current)}
          />
        ) : (
          <p className="hint">No projects. Create one, or ask a colleague to share one with you.</p>
        )}
      </main>
      <Overview varve={varve} />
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

function describe({ event, problem }: RejectedEvent) {
  const { record, project } = (event.metadata ?? { record: 'A record', project: 'a project' }) as Names;
  const reason = problem.code === 'PERMISSION_DENIED' ? 'no access to the project' : problem.detail;
  return `${record} in ${project}, ${event.key}: ${JSON.stringify(event.data)} (${reason})`;
}

function Rejections({ varve }: Session) {
  const events = useRejected(varve);
  const intents = useIntents(varve).filter(({ state }) => state === 'refused');
  if (events.length + intents.length === 0) return null;
  // Shows only the last edit of each field.
  const fields = new Map(events.map((rejected) => [`${rejected.event.source} ${rejected.event.key}`, rejected]));

  async function discard() {
    await varve.discard(events.map(({ clientSeq }) => clientSeq));
    for (const { id } of intents) await varve.forget(id);
  }

  return (
    <aside className="card rejected" role="alert">
      <b>These changes were rejected</b>
      <ul>
        {[...fields.values()]
          .filter(({ event }) => !event.tombstone)
          .map((rejected) => (
            <li key={rejected.clientSeq}>{describe(rejected)}</li>
          ))}
        {intents.map(({ id, type, data, reason, problem }) => (
          <li key={id}>
            {type} in {(data as { name?: string } | undefined)?.name ?? 'a project'}: {reason ?? problem?.detail}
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
