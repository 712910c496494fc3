// The user's token, which lives as long as the tab, and how one is got: from a link, or from an OpenID Connect
// provider by the code flow with PKCE.
const kept = name => JSON.parse(sessionStorage.getItem(name));
const keep = (name, value) => sessionStorage.setItem(name, JSON.stringify(value));
export const toBase64 = bytes =>
  btoa(String.fromCharCode(...new Uint8Array(bytes))).replace(/[+/=]/g, c => ({'+': '-', '/': '_', '=': ''})[c]);
const random = () => toBase64(crypto.getRandomValues(new Uint8Array(32)));
const here = location.origin + location.pathname;

export const token = () => kept('credentials')?.token;
export const whySignedOut = () => kept('why');

export function signIn(token) {
  sessionStorage.clear();
  keep('credentials', {token});
}

export function signOut(why = '') {
  sessionStorage.clear();
  keep('why', why);
  location.reload();
}

export async function goToProvider({issuer, client}) {
  const about = await (await fetch(issuer.replace(/\/$/, '') + '/.well-known/openid-configuration')).json();
  const url = new URL(about.authorization_endpoint);
  if (about.issuer !== issuer || url.protocol !== 'https:') throw new Error('The provider describes itself wrongly.');
  const state = random(), nonce = random(), verifier = random();
  keep('attempt', {issuer, client, state, nonce, verifier, endpoint: about.token_endpoint, place: location.hash});
  const scopes = ['email', 'profile', 'groups'].filter(scope => about.scopes_supported?.includes(scope));
  const query = {
    response_type: 'code', client_id: client, redirect_uri: here, scope: ['openid', ...scopes].join(' '), state, nonce,
    code_challenge: toBase64(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(verifier))),
    code_challenge_method: 'S256',
  };
  for (const name in query) url.searchParams.set(name, query[name]);
  location.assign(url);
}

// Nothing if the provider refuses.
async function askProvider({endpoint, client}, grant) {
  const body = new URLSearchParams({client_id: client, ...grant});
  const answer = await (await fetch(endpoint, {method: 'POST', body, signal: AbortSignal.timeout(30e3)})).json();
  return answer.id_token && {endpoint, client, token: answer.id_token, refresh: answer.refresh_token ?? grant.refresh_token};
}

async function returnFromProvider(query) {
  const attempt = kept('attempt');
  sessionStorage.removeItem('attempt');
  history.replaceState(null, '', here + (attempt?.place ?? ''));
  if (attempt?.state !== query.get('state') || (query.get('iss') ?? attempt.issuer) !== attempt.issuer)
    throw new Error('This sign-in was not begun here.');
  if (query.has('error')) throw new Error(query.get('error_description') ?? query.get('error'));
  const got = await askProvider(attempt, {
    grant_type: 'authorization_code', code: query.get('code'), redirect_uri: here, code_verifier: attempt.verifier});
  if (!got) throw new Error('The provider gave no token. Is its client a public one?');
  // The signature is the API server's to check.
  const claims = JSON.parse(atob(got.token.split('.')[1].replace(/-/g, '+').replace(/_/g, '/')));
  if (claims.nonce !== attempt.nonce) throw new Error('The token is that of another sign-in.');
  keep('credentials', got);
}

// Takes what the address brings out of it.
export async function arrive() {
  const query = new URLSearchParams(location.search);
  if (query.has('state')) return returnFromProvider(query);
  if (!location.hash.startsWith('#token=')) return;
  signIn(location.hash.slice('#token='.length));
  history.replaceState(null, '', here);
}

let renewal;

// Is there another token now than the one that was refused?
export async function renew(refused) {
  const now = kept('credentials');
  if (now?.refresh && now.token === refused) {
    renewal ??= askProvider(now, {grant_type: 'refresh_token', refresh_token: now.refresh})
      .then(got => got && keep('credentials', got))
      .finally(() => renewal = null);
    await renewal;
  }
  return token() !== refused;
}
