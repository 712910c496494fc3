// What is shown without a token.
import {h, redraw} from './dom.js';
import {polled} from './live.js';
import {goToProvider, signIn, whySignedOut} from './session.js';

let complaint = whySignedOut();

export function complain(error) {
  complaint = error instanceof TypeError ? `The provider cannot be reached, or does not allow the origin ${location.origin}.` : error.message;
  redraw();
}

function onsubmit(event) {
  event.preventDefault();
  signIn(event.target.elements.token.value.trim().replace(/.*#token=/, ''));
  redraw();
}

export const signInView = () => h('form.card.sign-in', {onsubmit},
  h('img', {src: 'icon.svg', alt: '', width: 48, height: 48}), h('h1', 'Sign in to Skerry'),
  complaint && h('p.notice.bad', {role: 'alert'}, complaint),
  h('label', 'Token', h('input', {name: 'token', type: 'password', pattern: '[ -~]+', required: true, autocomplete: 'off'})),
  h('button.primary', 'Sign in'),
  polled('/ui/providers').value?.map(provider =>
    h('button', {type: 'button', onclick: () => goToProvider(provider).catch(complain)}, `Continue with ${new URL(provider.issuer).host}`)),
  h('small', 'On the server, ', h('code', 'sudo skerry ui'), ' prints a link that signs you in for an hour, to look but not to touch.'));
