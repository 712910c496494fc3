// Requests to the API, as the user. A slow answer may take its time; a silent one is given up.
import {renew, signOut, toBase64, token} from './session.js';

export const link = {heard: Date.now(), skew: 0};

// By the server's clock, which is that of its objects.
export const now = () => Date.now() + link.skew;
export const refusal = ({code, message}) => Object.assign(new Error(message), {code});

// What others wrote has no prototype, by which h() tells it from an element's attributes.
export const parse = text => JSON.parse(text, (_, value) =>
  value && typeof value === 'object' && !Array.isArray(value) ? Object.setPrototypeOf(value, null) : value);

const LARGEST_ANSWER = 64 << 20, LONGEST_ERROR = 1000;

// The hub passes requests below this path on to a site.
export const siteRoot = name => `/apis/skerry.io/v1/sites/${name}/proxy`;
export const isOfSite = path => /^\/apis\/skerry\.io\/v1\/sites\/[^/]+\/proxy\//.test(path);

// A name that a site supplies must not lead a request out of that site. The query is an object, or a list of pairs.
function urlOf(path, query = {}) {
  if (/\/(\.|%2e){1,2}(\/|$)|[?#\\\s]/i.test(path)) throw refusal({code: 400, message: 'The name of this object is invalid.'});
  const pairs = Array.isArray(query) ? query : Object.entries(query);
  return new URL(`..${path}?${new URLSearchParams(pairs.filter(([, value]) => value))}`, location.href);
}

async function errorOf(response) {
  const text = await response.text().catch(() => '');
  let message = response.headers.get('Content-Type')?.startsWith('text/plain') && text;
  try {
    message = parse(text).message;
  } catch {
    // It is not a Status.
  }
  return refusal({code: response.status, message: String(message || `The server answers ${response.status}.`).slice(0, LONGEST_ERROR)});
}

async function send(path, options, renewed = false) {
  const {query, method, body, headers, signal} = options, bearer = token();
  const response = await fetch(urlOf(path, query), {
    method, signal, body: body && JSON.stringify(body), cache: 'no-store', redirect: 'error',
    credentials: 'omit',  // no certificate of the browser's, and no dialogue for a password
    headers: {'Content-Type': 'application/json', ...(bearer && {Authorization: `Bearer ${bearer}`}), ...headers},
  });
  if (response.ok) return response;
  if (response.status === 401 && isOfSite(path)) {
    // Only the hub can end the session, so it is asked itself. That also renews an expired token.
    await send('/apis/authentication.k8s.io/v1/selfsubjectreviews', {method: 'POST', body: {kind: 'SelfSubjectReview'}, signal});
    if (!renewed && token() !== bearer) return send(path, options, true);
    throw refusal({code: 401, message: 'The site did not accept your identity.'});
  }
  if (response.status === 401) {
    if (!renewed && await renew(bearer)) return send(path, options, true);
    signOut('The token has ended, or is not one of this cluster.');
  }
  throw await errorOf(response);
}

// A browser cannot set a WebSocket's headers, so the token is sent as a subprotocol.
export function openSocket(path, query, protocol) {
  const url = Object.assign(urlOf(path, query), {protocol: 'wss:'});
  const credentials = 'base64url.bearer.authorization.k8s.io.' + toBase64(new TextEncoder().encode(token()));
  return Object.assign(new WebSocket(url, [protocol, credentials]), {binaryType: 'arraybuffer'});
}

// Hands the answer to take() piece by piece; the first, when it begins, is empty.
export async function stream(path, options, take) {
  const {signal, patience = 20e3} = options, ending = new AbortController(), end = () => ending.abort();
  signal?.throwIfAborted();
  signal?.addEventListener('abort', end);
  let timer = setTimeout(end, 20e3);
  try {
    const response = await send(path, {...options, signal: ending.signal});
    if (!isOfSite(path)) link.skew = Date.parse(response.headers.get('Date')) - Date.now() || link.skew;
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
  await stream(path, options, piece => {
    text += piece;
    if (text.length > LARGEST_ANSWER) throw refusal({code: 413, message: 'The answer is too large to show.'});
  });
  return parse(text);
}
