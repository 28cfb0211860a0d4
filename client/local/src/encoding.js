const UTF8 = new TextEncoder();
const utf8Length = (text) => UTF8.encode(text).length;

function bytesOf(base64) {
  const text = atob(base64);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

function binaryString(bytes) {
  let text = '';
  for (let i = 0; i < bytes.length; i += 0x8000) text += String.fromCharCode(...bytes.subarray(i, i + 0x8000));
  return text;
}

const base64 = (bytes) => btoa(binaryString(bytes));
const base64url = (bytes) => base64(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');

function decodeUtf8Sequence(sequence) {
  try {
    return decodeURIComponent(escape(sequence));
  } catch {
    return '\ufffd';
  }
}

/** A TextDecoder, or a substitute in React Native, which has only TextEncoder. */
function utf8Decoder() {
  if (typeof TextDecoder === 'function') return new TextDecoder();
  let incomplete = '';
  let atStart = true;
  return {
    decode(bytes = new Uint8Array(), { stream = false } = {}) {
      const all = incomplete + binaryString(bytes);
      incomplete = stream ? /([\xc2-\xf4]|[\xe0-\xf4][\x80-\xbf]|[\xf0-\xf4][\x80-\xbf]{2})?$/.exec(all.slice(-3))[0] : '';
      const text = all.slice(0, all.length - incomplete.length).replace(/[\x80-\xff][\x80-\xbf]*/g, decodeUtf8Sequence);
      const hasByteOrderMark = atStart && text[0] === '\ufeff';
      atStart &&= text === '';
      return hasByteOrderMark ? text.slice(1) : text;
    },
  };
}

export { UTF8, utf8Decoder, utf8Length, bytesOf, base64, base64url };
