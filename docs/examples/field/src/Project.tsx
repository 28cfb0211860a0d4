import { useState } from 'react';
import { eventList, type SeenEvent, type Varve } from 'varve-local';
import { useList, useSource } from 'varve-local/react';
import { saveDrafts, useDraft } from './drafts.ts';
import { createRecord, deleteRecord, type Inspection, moveRecord, type ProjectInfo, setField } from './records.ts';
import type { Session } from './session.ts';

export function Project({ varve, user, project, others }: Session & { project: ProjectInfo; others: ProjectInfo[] }) {
  const { state, ready, synced } = useList(varve, `${project.prefix}records/`);
  const records = [...state].filter(([, events]) => !events.has('deleted'));
  return (
    <>
      <h2>{project.name}</h2>
      <Members varve={varve} user={user} project={project} />
      <h3>Records</h3>
      <AddForm label="New record" action="Add" onAdd={(title) => varve.append(createRecord(project, { title }))} />
      {ready && records.length === 0 && <p className="hint">{synced ? 'No records.' : 'Not synced yet.'}</p>}
      <div className="records">
        {records.map(([source, events]) => (
          <Record key={source} varve={varve} project={project} source={source} events={events} others={others} />
        ))}
      </div>
    </>
  );
}

function Members({ varve, user, project: { prefix, name } }: Session & { project: ProjectInfo }) {
  const source = `${prefix}members`;
  const { state } = useSource(varve, source);
  const request = (type: string, user: string) =>
    varve.intend({ type, data: { project: prefix, name, user }, source, key: user });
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

interface RecordProps {
  varve: Varve;
  project: ProjectInfo;
  source: string;
  events: ReadonlyMap<string, SeenEvent>;
  others: ProjectInfo[];
}

function Record({ varve, project, source, events, others }: RecordProps) {
  const fields = Object.fromEntries([...events].map(([key, { data }]) => [key, data as string]));
  const set = (key: string, text: string) => varve.append([setField({ project, source, fields }, key, text)]);
  const title = useDraft(`${source} title`, fields.title ?? '', (text) => set('title', text));
  const notes = useDraft(`${source} notes`, fields.notes ?? '', (text) => set('notes', text));
  const [showsHistory, setShowsHistory] = useState(false);
  const shown: Inspection = { project, source, fields: { ...fields, title: title.value, notes: notes.value } };

  // A tap does not always blur the input, and its draft must precede the tombstones.
  const remove = () => Promise.all([saveDrafts(), varve.append(deleteRecord(shown))]);
  const move = (to: ProjectInfo) => Promise.all([saveDrafts(), varve.append(moveRecord(shown, to))]);

  return (
    <article className="card">
      <input aria-label="Title" name="title" maxLength={80} {...title} />
      <label>
        Condition
        <select
          name="condition"
          value={fields.condition ?? ''}
          onChange={({ target }) => void set('condition', target.value)}
        >
          <option value="">Not inspected</option>
          <option>Good</option>
          <option>Needs repair</option>
          <option>Unsafe</option>
        </select>
      </label>
      <label>
        Notes
        <textarea rows={3} name="notes" {...notes} />
      </label>
      <div className="row">
        <select
          aria-label="Move to"
          value=""
          disabled={others.length === 0}
          onChange={({ target }) => void move(others.find(({ prefix }) => prefix === target.value)!)}
        >
          <option value="">Move to…</option>
          {others.map(({ prefix, name }) => (
            <option key={prefix} value={prefix}>
              {name}
            </option>
          ))}
        </select>
        <button onClick={() => void remove()}>Delete</button>
        {[...events.values()].some(({ pending }) => pending) && <span className="hint">Unsent</span>}
      </div>
      <details onToggle={({ currentTarget }) => setShowsHistory(currentTarget.open)}>
        <summary>History</summary>
        {showsHistory && <History varve={varve} source={source} />}
      </details>
    </article>
  );
}

function History({ varve, source }: { varve: Varve; source: string }) {
  const { state: events } = useSource(varve, source, eventList);
  return (
    <ol className="history">
      {events.map(({ id, position, key, data, pending }) => (
        <li key={id ?? position}>{`${key}: ${data as string}${pending ? ' (unsent)' : ''}`}</li>
      ))}
    </ol>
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
