// The display and keyboard of a terminal. It draws a Screen as text, and turns keys into the bytes that xterm sends.
import {h, patch} from './dom.js';
import {Screen} from './screen.js';

const PALETTE = '1d2a36 f76b6f 3cc48d efb13f 5c9ff7 b58cf5 5cc8de d5e0e8 718192 ff9598 6fe3b2 ffd37a 8fbeff d2b4ff 8fe3f2 ffffff'.split(' ');
const CURSOR_KEYS = {ArrowUp: 'A', ArrowDown: 'B', ArrowRight: 'C', ArrowLeft: 'D', Home: 'H', End: 'F'};
const FUNCTION_KEYS = {F1: 'P', F2: 'Q', F3: 'R', F4: 'S'};
const NUMBERED_KEYS = {Insert: 2, Delete: 3, PageUp: 5, PageDown: 6, F5: 15, F6: 17, F7: 18, F8: 19, F9: 20, F10: 21, F11: 23, F12: 24};
const CONTROL_KEYS = {Enter: '\r', Backspace: '\x7f', Tab: '\t', Escape: '\x1b'};

function cssColor(color) {
  if (Array.isArray(color)) return `rgb(${color})`;
  if (color < 16) return '#' + PALETTE[color];
  if (color >= 232) return cssColor(Array(3).fill(8 + 10 * (color - 232)));
  return cssColor([36, 6, 1].map(unit => Math.floor((color - 16) / unit) % 6).map(level => level && 55 + 40 * level));
}

function cssOf({color, background, inverse, bold, faint, italic, underline, struck, hidden}) {
  const colors = [color === undefined ? 'var(--ink)' : cssColor(color), background === undefined ? 'var(--paper)' : cssColor(background)];
  if (inverse) colors.reverse();
  return [`color:${colors[hidden ? 1 : 0]}`, `background:${colors[1]}`, bold && 'font-weight:700', faint && 'opacity:.7',
    italic && 'font-style:italic', (underline || struck) && `text-decoration:${underline ? 'underline' : 'line-through'}`].filter(Boolean).join(';');
}

// Neighboring cells of one style share an element. Characters beyond ASCII get a box, because their font may have another width.
function spansOf(cells, cursorX) {
  const runs = [];
  cells.forEach(({text, style, wide}, x) => {
    const classes = [x === cursorX && 'cursor', text > '\x7f' && (wide ? 'wide' : 'narrow')].filter(Boolean).join(' '), last = runs.at(-1);
    if (last?.style === style && !classes && !last.classes) last.text += text;
    else if (text) runs.push({text, style, classes});
  });
  const last = runs.at(-1);
  if (last && !last.classes && last.style.background === undefined && !last.style.inverse) last.text = last.text.trimEnd();
  return runs.map(({text, style, classes}) => h('span', {class: classes, style: cssOf(style)}, text));
}

// Returns nothing for plain text, which arrives as input, and for the keys that the browser keeps: copy, paste and Shift+Tab.
function sequenceOf({key, ctrlKey, altKey, shiftKey, metaKey}, applicationKeys) {
  if (metaKey || (shiftKey && (key === 'Tab' || key === 'Insert'))) return null;
  const modifiers = (shiftKey ? 1 : 0) + (altKey ? 2 : 0) + (ctrlKey ? 4 : 0), suffix = modifiers ? `;${modifiers + 1}` : '';
  const letter = CURSOR_KEYS[key] ?? FUNCTION_KEYS[key], escape = altKey ? '\x1b' : '';
  if (letter) return modifiers ? `\x1b[1${suffix}${letter}` : `\x1b${applicationKeys || key in FUNCTION_KEYS ? 'O' : '['}${letter}`;
  if (key in NUMBERED_KEYS) return `\x1b[${NUMBERED_KEYS[key]}${suffix}~`;
  if (key in CONTROL_KEYS) return escape + CONTROL_KEYS[key];
  if (ctrlKey && !altKey && /^[a-z @[\\\]^_]$/i.test(key) && !(shiftKey && /[a-z]/i.test(key))) return String.fromCharCode(key.charCodeAt(0) & 31);
  return altKey && !ctrlKey && /^[a-z.]$/.test(key) ? escape + key : null;
}

export class Console {
  element = document.createElement('div');
  lineElements = new WeakMap();

  // send(text) receives what the user types, resized(columns, rows) each new size, and removed() is called when it leaves the page.
  constructor({send, resized, removed}) {
    this.send = send;
    this.screen = new Screen(80, 24, send);
    this.element.className = 'terminal';
    patch(this.element, [
      h('.lines', {tabindex: -1, onclick: () => getSelection().isCollapsed && this.focus()}),
      h('textarea', {
        'aria-label': 'Terminal input', autocapitalize: 'off', autocomplete: 'off', autocorrect: 'off', spellcheck: 'false',
        oninput: event => event.isComposing || this.sendInput(), onpaste: event => this.paste(event),
      }),
      h('span.ruler', {'aria-hidden': true}, 'x'.repeat(20))]);
    [this.lines, this.input, this.ruler] = this.element.children;
    this.input.addEventListener('compositionend', () => this.sendInput());
    this.element.addEventListener('keydown', event => this.keyDown(event));
    const observer = new ResizeObserver(() => {
      if (this.element.isConnected) return this.fit(resized);
      if (!this.wasShown) return;
      observer.disconnect();
      removed();
    });
    observer.observe(this.lines);
  }

  // An element that is not on the page yet cannot take the focus, so fit() tries again.
  focus() {
    this.awaitsFocus = !this.element.isConnected;
    this.input.focus({preventScroll: true});
  }

  write(text) {
    this.screen.write(text);
    this.drawSoon();
  }

  // Takes a keyboard event, or its like. Returns whether the key has a sequence.
  press(event) {
    const sequence = sequenceOf(event, this.screen.applicationKeys);
    if (sequence) this.type(sequence);
    return Boolean(sequence);
  }

  keyDown(event) {
    event.stopPropagation();  // The page's own shortcuts do not apply here.
    const copies = event.target === this.lines && (event.ctrlKey || event.metaKey || event.key === 'Shift');
    if (copies || event.isComposing) return;
    this.focus();
    if (this.press(event)) event.preventDefault();
  }

  type(text) {
    this.lines.scrollTop = this.lines.scrollHeight;
    this.send(text);
  }

  sendInput() {
    this.type(this.input.value.replaceAll('\n', '\r'));
    this.input.value = '';
  }

  // Pasted text loses its escape characters, so that it cannot end the bracketed paste early.
  paste(event) {
    event.preventDefault();
    const text = event.clipboardData.getData('text/plain').replace(/\r?\n/g, '\r').replaceAll('\x1b', '');
    this.type(this.screen.bracketedPaste ? `\x1b[200~${text}\x1b[201~` : text);
  }

  fit(resized) {
    const {width, height} = this.ruler.getBoundingClientRect(), cellWidth = width / this.ruler.textContent.length;
    const columns = Math.max(10, Math.floor(this.lines.clientWidth / cellWidth)), rows = Math.max(2, Math.floor(this.lines.clientHeight / height));
    this.screen.resize(columns, rows);
    this.lines.style.paddingBottom = `${this.lines.clientHeight - rows * height}px`;
    resized(columns, rows);
    this.wasShown = true;
    if (this.awaitsFocus) this.focus();
    this.drawSoon(true);
  }

  drawSoon(toEnd) {
    this.scrollToEnd ||= toEnd;
    this.frame ||= requestAnimationFrame(() => {
      this.frame = 0;
      this.draw();
    });
  }

  // Only lines that changed are touched, so that a selection survives new output.
  draw() {
    const {screen, lines} = this, cursorLine = screen.cursorVisible ? screen.lines[screen.y] : null;
    const follows = this.scrollToEnd || lines.scrollTop + lines.clientHeight > lines.scrollHeight - 8;
    const wanted = [...screen.normalLines ? [] : screen.scrollback, ...screen.lines].map(line => {
      const element = this.lineElements.get(line) ?? this.lineElements.set(line, document.createElement('div')).get(line);
      if (line.changed || line === cursorLine) patch(element, spansOf(line.cells, line === cursorLine ? screen.x : -1));
      line.changed = line === cursorLine;
      return element;
    });
    const kept = new Set(wanted);
    for (const element of [...lines.children]) if (!kept.has(element)) element.remove();
    let next = lines.firstChild;
    for (const element of wanted) element === next ? next = next.nextSibling : lines.insertBefore(element, next);
    if (follows) lines.scrollTop = lines.scrollHeight;
    this.scrollToEnd = false;
  }
}
