// Requests to the API, as the user. A slow answer may take its time; a silent one is given up.
import {renew, signOut, token} from './session.js';

export const link = {heard: Date.now(), skew: 0};

// By the server's clock, which is that of its objects.
export const now = () => Date.now() + link.skew;
export const refusal = ({code, message}) => Object.assign(new Error(message), {code});

// What others wrote has no prototype, by which h() tells it from an element's attributes.
export const parse = text => JSON.parse(text, (_, value) =>
  value && typeof value === 'object' && !Array.isArray(value) ? Object.setPrototypeOf(value, null) : value);

async function send(path, options, renewed = false) {
  const {query = {}, method, body, headers, signal} = options, bearer = token();
  const search = new URLSearchParams(Object.entries(query).filter(([, value]) => value));
  const response = await fetch(`..${path}?${search}`, {
    method, signal, body: body && JSON.stringify(body), cache: 'no-store', redirect: 'error',
    credentials: 'omit',  // no certificate of the browser's, and no dialogue for a password
    headers: {'Content-Type': 'application/json', ...(bearer && {Authorization: `Bearer ${bearer}`}), ...headers},
  });
  if (response.ok) return response;
  if (response.status === 401) {
    if (!renewed && await renew(bearer)) return send(path, options, true);
    signOut('The token has ended, or is not one of this cluster.');
  }
  const {message = `The server answers ${response.status}.`} = await response.json().catch(() => ({}));
  throw refusal({code: response.status, message});
}

// Hands the answer to take() piece by piece; the first, when it begins, is empty.
export async function stream(path, options, take) {
  const {signal, patience = 20e3} = options, ending = new AbortController(), end = () => ending.abort();
  signal?.throwIfAborted();
  signal?.addEventListener('abort', end);
  let timer = setTimeout(end, 20e3);
  try {
    const response = await send(path, {...options, signal: ending.signal});
    link.skew = Date.parse(response.headers.get('Date')) - Date.now() || link.skew;
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let piece = {value: ''}; !piece.done; piece = await reader.read()) {
      clearTimeout(timer);
      timer = setTimeout(end, patience);
      link.heard = Date.now();
      take(piece.value);
    }
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', end);
    end();
  }
}

// The same by lists of whole lines.
export async function lines(path, options, take) {
  let rest = '';
  await stream(path, options, piece => {
    const whole = (rest + piece).split('\n');
    rest = whole.pop().slice(0, 8 << 20);
    take(whole);
  });
  if (rest) take([rest]);
}

export async function call(path, options = {}) {
  let text = '';
  await stream(path, options, piece => text += piece);
  return parse(text);
}
