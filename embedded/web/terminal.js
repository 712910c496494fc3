// A shell in a container: `exec` over a WebSocket, with Kubernetes' channel protocol. It ends when the user leaves its page.
import {changes} from './actions.js';
import {call, openSocket, parse} from './api.js';
import {Console} from './console.js';
import {h, redraw} from './dom.js';
import {kinds, may, objectPath} from './kinds.js';
import {param} from './route.js';
import {badge, card, empty, toggle} from './widgets.js';

const STDIN = 0, STDOUT = 1, STATUS = 3, RESIZE = 4;
const SHELL = ['sh', '-c', 'export TERM=xterm-256color; command -v bash >/dev/null && exec bash; exec sh'];
const CONNECT_TIMEOUT_MS = 30e3, LARGEST_MESSAGE = 16 << 10;
const TOUCH_KEYS = {
  Esc: {key: 'Escape'}, Tab: {key: 'Tab'}, '^C': {key: 'c', ctrlKey: true}, '^D': {key: 'd', ctrlKey: true},
  '←': {key: 'ArrowLeft'}, '↓': {key: 'ArrowDown'}, '↑': {key: 'ArrowUp'}, '→': {key: 'ArrowRight'},
};

function outcomeOf({status, message, details}) {
  const code = details?.causes?.find(({reason}) => reason === 'ExitCode')?.message;
  if (status === 'Success') return 'The session has ended.';
  return code ? `The session has ended with exit code ${code}.` : message;
}

class Session {
  state = 'Connecting';
  decoder = new TextDecoder();
  console = new Console({send: text => this.send(STDIN, text), resized: () => this.sendSize(), removed: () => this.end('The session has ended.')});

  constructor(path, container, command) {
    const query = [['container', container], ['stdin', true], ['stdout', true], ['tty', true], ...command.map(word => ['command', word])];
    Object.assign(this, {path, container, query, socket: openSocket(path, query, 'v4.channel.k8s.io')});
    this.timer = setTimeout(() => this.end('The connection timed out.'), CONNECT_TIMEOUT_MS);
    this.socket.onopen = () => this.opened();
    this.socket.onmessage = ({data}) => this.receive(new Uint8Array(data));
    this.socket.onclose = () => this.state === 'Connecting' ? this.explainRefusal() : this.end('The connection was lost.');
  }

  opened() {
    clearTimeout(this.timer);
    this.state = 'Connected';
    this.sendSize();
    this.console.focus();
    redraw();
  }

  send(channel, text) {
    if (this.state !== 'Connected') return;
    const bytes = new TextEncoder().encode(text);
    for (let at = 0; at < bytes.length; at += LARGEST_MESSAGE) this.socket.send(Uint8Array.of(channel, ...bytes.subarray(at, at + LARGEST_MESSAGE)));
  }

  sendSize() {
    const {columns, rows} = this.console.screen;
    this.send(RESIZE, JSON.stringify({Width: columns, Height: rows}));
  }

  receive(message) {
    const channel = message[0], bytes = message.subarray(1);
    if (channel === STDOUT) this.console.write(this.decoder.decode(bytes, {stream: true}));
    if (channel !== STATUS || !bytes.length) return;
    try {
      this.end(outcomeOf(parse(new TextDecoder().decode(bytes))));
    } catch {
      this.end('The session has ended with an invalid status.');
    }
  }

  // A browser hides why a WebSocket was refused. The same request without the upgrade gets the reason, and starts nothing.
  async explainRefusal() {
    const error = await call(this.path, {query: this.query}).then(() => null, error => error);
    const onlyLacksUpgrade = !error?.code || (error.code === 400 && /upgrade/i.test(error.message));
    this.end(onlyLacksUpgrade ? 'The WebSocket could not be opened. A proxy in front of the server must allow WebSockets.' : error.message);
  }

  end(outcome) {
    if (this.state === 'Closed') return;
    Object.assign(this, {state: 'Closed', outcome});
    clearTimeout(this.timer);
    this.socket.close();
    redraw();
  }
}

let session = null;

function closeSession() {
  session?.end('The session has ended.');
  session = null;
}
addEventListener('hashchange', closeSession);

function connectForm(path, container) {
  const onsubmit = event => {
    event.preventDefault();
    const words = event.target.elements.command.value.split(/\s+/).filter(Boolean);
    closeSession();
    session = new Session(path, container, words.length ? words : SHELL);
    redraw();
  };
  return h('form.tools', {onsubmit},
    h('input.command', {name: 'command', placeholder: 'Command (default: a shell)', 'aria-label': 'Command', autocapitalize: 'off', spellcheck: 'false'}),
    h('button.primary', 'Connect'));
}

const touchKeys = () => h('.keys', Object.entries(TOUCH_KEYS).map(([label, key]) =>
  h('button', {onpointerdown: event => event.preventDefault(), onclick: () => session.console.press(key)}, label)));

// Why no session can be started; nothing if one can.
function obstacle({metadata: {namespace, name}, status}) {
  const allowed = may('create', kinds.pods, {namespace, name, subresource: 'exec'});
  if (allowed === undefined) return empty('Loading…');
  if (!allowed) return empty('You may not open a terminal in this pod. It needs the permission to create pods/exec.');
  if (status.phase !== 'Running') return empty('The pod is not running.');
  return !changes.allowed && h('.empty', h('p', 'A terminal can change the container, and this page is read-only.'),
    h('button', {onclick: () => redraw(changes.allowed = true)}, 'Allow changes'));
}

export function terminalCard(pod) {
  const names = pod.spec.containers.map(({name}) => name), container = param('container') || names[0];
  const path = objectPath(kinds.pods, pod.metadata, 'exec');
  if (session && (session.path !== path || session.container !== container || !changes.allowed)) closeSession();
  const active = session && session.state !== 'Closed';
  return card('',
    names.length > 1 && h('.tools', names.map((name, i) => toggle('.chip', 'container', i ? name : '', name))),
    active ? h('.tools', badge(session.state, session.state === 'Connected' ? 'good' : 'busy'),
      h('button', {onclick: () => session.end('You have disconnected.')}, 'Disconnect')) : obstacle(pod) || connectForm(path, container),
    session?.outcome && h('p.notice.idle', {role: 'status'}, session.outcome),
    session?.console.element, active && touchKeys());
}
