// Reads payloads and metadata by the rules of the Java client, so that both give the same states and verdicts.
import type { RecordedEvent } from './events.js';
import { parseObject } from './metadata.js';

export const MAX_GENERATION = 2 ** 31 - 1;

const JSON_MEDIA_TYPE = /^\s*(?:application\/|text\/|[^;]*\+)json\s*(?:;|$)/i;
/** A brace, or a string and the colon that makes it a property name. */
const TOKENS = /[{}]|("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?/g;
const UTF8 = new TextDecoder('utf-8', { fatal: true });

export interface IntentMetadata {
  user: string | undefined;
  rights: { read: string[]; append: string[] };
  buildsOn: string | undefined;
  /** Undefined if it is malformed. */
  generation: number | undefined;
}

/** An intent that did not pass a gateway may lack any field. It then has no user and no rights. */
export function readMetadata({ metadata }: RecordedEvent): IntentMetadata {
  const { _varve, buildsOn, eventGeneration = 1 } = fields(JSON.parse(metadata.toString().trim() || '{}'));
  const { user, read, append } = fields(_varve);
  return {
    user: typeof user === 'string' ? user : undefined,
    rights: { read: strings(read), append: strings(append) },
    buildsOn: typeof buildsOn === 'string' ? buildsOn : undefined,
    generation: isGeneration(eventGeneration) ? eventGeneration : undefined,
  };
}

/** Returns 1 if the metadata has no generation or is not a JSON object, and undefined if the generation is malformed. */
export function readGeneration({ metadata }: RecordedEvent): number | undefined {
  const { eventGeneration = 1 } = parseObject(metadata) ?? {};
  return isGeneration(eventGeneration) ? eventGeneration : undefined;
}

/** Returns undefined unless the payload is unambiguous JSON. A missing payload is read as an empty object. */
export function readData({ contentType, data }: RecordedEvent, parse: (json: string) => unknown = JSON.parse): unknown {
  if (contentType !== '' && !JSON_MEDIA_TYPE.test(contentType)) return undefined;
  if (data.length === 0) return {};
  try {
    const json = UTF8.decode(data);
    const value = parse(json);
    return repeatsProperty(json) ? undefined : value;
  } catch {
    return undefined;
  }
}

function repeatsProperty(validJson: string): boolean {
  const openObjects: Set<unknown>[] = [];
  for (const [token, quoted, colon] of validJson.matchAll(TOKENS)) {
    if (token === '{') openObjects.push(new Set());
    if (token === '}') openObjects.pop();
    if (!quoted || !colon) continue;
    const name: unknown = JSON.parse(quoted);
    if (openObjects.at(-1)?.has(name)) return true;
    openObjects.at(-1)?.add(name);
  }
  return false;
}

function isGeneration(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= MAX_GENERATION;
}

function fields(value: unknown): Record<string, unknown> {
  return typeof value === 'object' ? { ...value } : {};
}

function strings(value: unknown): string[] {
  return Array.isArray(value) ? value.map(String) : [];
}
