// An event holds a field's whole text, so one per keystroke would store megabytes for a long note.
import { useEffect, useState } from 'react';

const PAUSE_MS = 1000;

/** Edits that are not durable yet, by field. One whose append fails stays here for the next attempt. */
const drafts = new Map<string, { append: () => Promise<unknown>; saving?: Promise<unknown> }>();
let timer: number | undefined;

async function save(field: string) {
  const draft = drafts.get(field);
  if (!draft) return;
  await (draft.saving ??= draft.append().finally(() => delete draft.saving));
  if (drafts.get(field) === draft) drafts.delete(field);
}

export const saveDrafts = () => Promise.all([...drafts.keys()].map(save));
export const discardDrafts = () => drafts.clear();

document.addEventListener('visibilitychange', () => void saveDrafts());
// A closing page may not finish its append, so the browser asks first.
addEventListener('beforeunload', (event) => {
  if (drafts.size > 0) event.preventDefault();
  void saveDrafts();
});

/** Props for a text input. Once edited, it ignores remote changes until it loses the focus. */
export function useDraft(field: string, stored: string, append: (text: string) => Promise<unknown>) {
  const [text, setText] = useState<string>();
  useEffect(() => () => void save(field), [field]);
  return {
    value: text ?? stored,
    onChange: ({ target: { value } }: { target: { value: string } }) => {
      setText(value);
      drafts.set(field, { append: () => append(value) });
      clearTimeout(timer);
      timer = window.setTimeout(() => void saveDrafts(), PAUSE_MS);
    },
    onBlur: () => void save(field).then(() => setText((latest) => (latest === text ? undefined : latest))),
  };
}
