import type { Varve } from 'varve-local';
import { useList, useSource } from 'varve-local/react';
import { deleteRecord, type Fields, moveRecord, newRecord, setField } from './records.ts';
import type { Session } from './session.ts';

export function Project({ varve, user, project, others }: Session & { project: string; others: string[] }) {
  const { state, ready } = useList(varve, `${project}records/`);
  const records = [...state].filter(([, fields]) => !fields.has('deleted'));
  return (
    <>
      <h2>
        <ProjectName varve={varve} project={project} />
      </h2>
      <Members varve={varve} user={user} project={project} />
      <h3>Records</h3>
      <AddForm
        label="New record"
        action="Add"
        onAdd={(title) => varve.append([setField(newRecord(project), 'title', title)])}
      />
      {ready && records.length === 0 && <p className="hint">No records.</p>}
      <div className="records">
        {records.map(([source, fields]) => (
          <Record key={source} varve={varve} source={source} fields={fields} others={others} />
        ))}
      </div>
    </>
  );
}

export function ProjectName({ varve, project }: { varve: Varve; project: string }) {
  const { state } = useSource(varve, `${project}info`);
  return String((state.get('name')?.data as { name: string } | undefined)?.name ?? '…');
}

function Members({ varve, user, project }: Session & { project: string }) {
  const source = `${project}members`;
  const { state } = useSource(varve, source);
  const request = (type: string, user: string) => varve.intend({ type, data: { project, user }, source, key: user });
  return (
    <div className="row">
      {[...state].map(([member, { pending }]) => (
        <span key={member} className="chip">
          {pending ? `${member} (pending)` : member}
          {member !== user && (
            <button aria-label={`Remove ${member}`} onClick={() => void request('RemoveMember', member)}>
              ×
            </button>
          )}
        </span>
      ))}
      <AddForm label="Colleague" action="Share" onAdd={(member) => request('AddMember', member)} />
    </div>
  );
}

function Record({ varve, source, fields, others }: { varve: Varve; source: string; fields: Fields; others: string[] }) {
  const bind = (name: string) => ({
    name,
    value: (fields.get(name)?.data ?? '') as string,
    onChange: ({ target }: { target: { value: string } }) => void varve.append([setField(source, name, target.value)]),
  });
  return (
    <article className="card">
      <input aria-label="Title" {...bind('title')} />
      <label>
        Condition
        <select {...bind('condition')}>
          <option value="">Not inspected</option>
          <option>Good</option>
          <option>Needs repair</option>
          <option>Unsafe</option>
        </select>
      </label>
      <label>
        Notes
        <textarea rows={3} {...bind('notes')} />
      </label>
      <div className="row">
        <select
          aria-label="Move to"
          value=""
          disabled={others.length === 0}
          onChange={({ target }) => void varve.append(moveRecord(source, fields, target.value))}
        >
          <option value="">Move to…</option>
          {others.map((project) => (
            <option key={project} value={project}>
              <ProjectName varve={varve} project={project} />
            </option>
          ))}
        </select>
        <button onClick={() => void varve.append(deleteRecord(source, fields))}>Delete</button>
        {[...fields.values()].some(({ pending }) => pending) && <span className="hint">Unsent</span>}
      </div>
    </article>
  );
}

export function AddForm({ label, action, onAdd }: { label: string; action: string; onAdd: (text: string) => unknown }) {
  return (
    <form action={(form) => void onAdd((form.get('text') as string).trim())}>
      <input name="text" aria-label={label} placeholder={label} required maxLength={80} autoCapitalize="none" />
      <button className="primary">{action}</button>
    </form>
  );
}
