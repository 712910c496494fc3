// A terminal emulator without a display: it turns a program's output into lines of cells. It implements the part of
// xterm's control sequences that shells, top and vi use. Sequences that reach outside the screen, such as those for the
// title, links and the clipboard, are parsed and ignored.

const SCROLLBACK_LINES = 2000, LONGEST_SEQUENCE = 256, LONGEST_CELL = 16, TAB_WIDTH = 8;
const PLAIN = Object.freeze({});
const LINE_DRAWING = '◆▒␉␌␍␊°±␤␋┘┐┌└┼⎺⎻─⎼⎽├┤┴┬│≤≥π≠£·';  // replaces the characters from ` to ~
const COMBINING = /[\p{Mn}\p{Me}\u200d]/u, INVISIBLE = /[\p{Cc}\p{Cf}]/u;
const WIDE = /[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff00-\uff60\uffe0-\uffe6\u{20000}-\u{3fffd}\p{Emoji_Presentation}]/u;
const ATTRIBUTES = {
  1: {bold: true}, 2: {faint: true}, 3: {italic: true}, 4: {underline: true}, 7: {inverse: true}, 8: {hidden: true}, 9: {struck: true},
  22: {bold: false, faint: false}, 23: {italic: false}, 24: {underline: false}, 27: {inverse: false}, 28: {hidden: false},
  29: {struck: false}, 39: {color: undefined}, 49: {background: undefined},
};

const clamp = (value, low, high) => Math.max(low, Math.min(high, value));
const toByte = number => clamp(number || 0, 0, 255);

// Applies the parameters of "select graphic rendition". A color is an index of xterm's palette, or [red, green, blue].
function restyle(style, parameters) {
  const groups = parameters.split(';').map(group => group.split(':').map(Number));
  while (groups.length) {
    const [code, ...parts] = groups.shift();
    if (code === 38 || code === 48) {
      const mode = parts.length ? parts[0] : groups.shift()?.[0], length = mode === 2 ? 3 : 1;
      const values = (parts.length ? parts.slice(-length) : groups.splice(0, length).flat()).map(toByte);
      if (values.length === length) style = {...style, [code === 38 ? 'color' : 'background']: mode === 2 ? values : values[0]};
    } else if (code >= 30 && code % 10 < 8 && [3, 4, 9, 10].includes(Math.floor(code / 10))) {
      style = {...style, [code % 60 < 40 ? 'color' : 'background']: code % 10 + (code >= 90 ? 8 : 0)};
    } else {
      style = code ? {...style, ...ATTRIBUTES[code]} : PLAIN;
    }
  }
  return style;
}

// A line is {cells, changed}, and a cell is an immutable {text, style, wide}. The cell after a wide one has no text.
export class Screen {
  scrollback = [];

  // reply() receives the answers to the program's queries. They never repeat the program's own text.
  constructor(columns, rows, reply) {
    Object.assign(this, {columns, rows, reply});
    this.reset();
  }

  reset() {
    Object.assign(this, {
      x: 0, y: 0, top: 0, bottom: this.rows - 1, style: PLAIN, saved: null, state: this.ground, lastPrinted: ' ',
      wrapPending: false, autoWrap: true, originMode: false, insertMode: false, charsets: ['B', 'B'], charset: 0,
      cursorVisible: true, applicationKeys: false, bracketedPaste: false,
      normalLines: null,  // set while the alternate screen is shown
    });
    this.lines = this.blankLines(this.rows);
  }

  write(text) {
    for (const character of text) this.state(character);
  }

  // Lines are cut, not wrapped again. A full-screen program redraws when it learns the new size.
  resize(columns, rows) {
    const fit = (lines, cursor, isNormal) => {
      const above = lines.splice(0, Math.max(0, cursor.y - rows + 1));
      cursor.y -= above.length;
      if (isNormal) this.keep(above);
      const blank = {text: ' ', style: PLAIN};
      return Array.from({length: rows}, (_, y) => ({cells: Array.from({length: columns}, (_, x) => lines[y]?.cells[x] ?? blank), changed: true}));
    };
    this.lines = fit(this.lines, this, !this.normalLines);
    this.normalLines &&= fit(this.normalLines, this.normalCursor, true);
    Object.assign(this, {columns, rows, top: 0, bottom: rows - 1});
    this.moveTo(this.x, this.y);
  }

  // The parser. Each of these states takes one character.

  ground(character) {
    if (character < ' ') this.control(character);
    else this.print(character);
  }

  escape(character) {
    if (character < ' ') return this.control(character);
    if (character < '0') return this.collect(character);
    this.state = this.ground;
    if (this.sequence === '(' || this.sequence === ')') this.charsets[this.sequence === '(' ? 0 : 1] = character;
    else if (this.sequence) return;
    else if (character === '[') this.state = this.controlSequence;
    else if (']PX^_'.includes(character)) this.state = this.controlString;
    else this.runEscape(character);
  }

  controlSequence(character) {
    if (character < ' ') return this.control(character);
    if (character < '@') return this.collect(character);
    this.state = this.ground;
    const [, prefix, parameters] = /^(\??)([\d;:]*)$/.exec(this.sequence) ?? [];
    if (parameters === undefined) return;
    const numbers = parameters.split(';').map(text => Math.min(parseInt(text) || 0, 9999));
    if (character === 'h' || character === 'l') numbers.forEach(mode => this.setMode(prefix + mode, character === 'h'));
    else if (prefix) return;
    else if (character === 'm') this.style = restyle(this.style, parameters);
    else this.runSequence(character, numbers);
  }

  controlString(character) {
    if (character === '\x07') this.state = this.ground;
    else if ('\x18\x1a\x1b'.includes(character)) this.control(character);
  }

  collect(character) {
    if (this.sequence.length < LONGEST_SEQUENCE) this.sequence += character;
  }

  control(character) {
    switch (character) {
      case '\b': return this.moveTo(this.x - 1, this.y);
      case '\t': return this.tab(1);
      case '\n': case '\v': case '\f': return this.lineFeed();
      case '\r': return this.moveTo(0, this.y);
      case '\x0e': return this.charset = 1;
      case '\x0f': return this.charset = 0;
      case '\x18': case '\x1a': return this.state = this.ground;
      case '\x1b': return Object.assign(this, {state: this.escape, sequence: ''});
    }
  }

  runEscape(final) {
    switch (final) {
      case '7': return this.saved = this.cursor();
      case '8': return this.restoreCursor(this.saved);
      case 'D': return this.lineFeed();
      case 'E': return this.newLine();
      case 'M': return this.y === this.top ? this.scrollDown(this.top, 1) : this.moveTo(this.x, this.y - 1);
      case 'c': return this.reset();
    }
  }

  runSequence(final, [first, second]) {
    const {x, y, top, bottom, columns, rows} = this, count = first || 1, inRegion = y >= top && y <= bottom;
    const up = Math.max(y - count, y >= top ? top : 0), down = Math.min(y + count, y <= bottom ? bottom : rows);
    const row = this.originMode ? Math.min(top + count - 1, bottom) : count - 1;
    switch (final) {
      case 'A': return this.moveTo(x, up);
      case 'B': case 'e': return this.moveTo(x, down);
      case 'C': case 'a': return this.moveTo(x + count, y);
      case 'D': return this.moveTo(x - count, y);
      case 'E': return this.moveTo(0, down);
      case 'F': return this.moveTo(0, up);
      case 'G': case '`': return this.moveTo(count - 1, y);
      case 'H': case 'f': return this.moveTo((second || 1) - 1, row);
      case 'd': return this.moveTo(x, row);
      case 'I': return this.tab(count);
      case 'Z': return this.moveTo((Math.ceil(x / TAB_WIDTH) - count) * TAB_WIDTH, y);
      case 'J': return this.eraseInDisplay(first);
      case 'K': return this.erase(y, first ? 0 : x, first === 1 ? x + 1 : columns);
      case 'X': return this.erase(y, x, x + count);
      case '@': return this.shiftCells(0, count);
      case 'P': return this.shiftCells(count, 0);
      case 'L': return inRegion && this.scrollDown(y, count);
      case 'M': return inRegion && this.scrollUp(y, count);
      case 'S': return this.scrollUp(top, count);
      case 'T': return this.scrollDown(top, count);
      case 'b': return [...this.lastPrinted.repeat(Math.min(count, columns))].forEach(character => this.print(character));
      case 'c': return this.reply('\x1b[?1;2c');
      case 'n': return first === 6 ? this.reply(`\x1b[${y + 1};${x + 1}R`) : first === 5 && this.reply('\x1b[0n');
      case 'r': return this.setRegion(count - 1, Math.min(second || rows, rows) - 1);
      case 's': return this.runEscape('7');
      case 'u': return this.runEscape('8');
    }
  }

  setMode(mode, on) {
    switch (mode) {
      case '4': return this.insertMode = on;
      case '?1': return this.applicationKeys = on;
      case '?6': return this.originMode = on;
      case '?7': return this.autoWrap = on;
      case '?25': return this.cursorVisible = on;
      case '?47': case '?1047': case '?1049': return this.useAlternateScreen(on);
      case '?2004': return this.bracketedPaste = on;
    }
  }

  // The operations on the screen.

  print(character) {
    let wide = false;
    if (character > '~') {
      if (COMBINING.test(character)) return this.combine(character);
      if (INVISIBLE.test(character)) return;
      wide = WIDE.test(character);
    } else if (character >= '`' && this.charsets[this.charset] === '0') {
      character = LINE_DRAWING[character.charCodeAt(0) - 0x60];
    }
    const width = wide ? 2 : 1;
    if (this.wrapPending || this.x + width > this.columns) this.autoWrap ? this.newLine() : this.moveTo(this.columns - width, this.y);
    if (this.insertMode) this.shiftCells(0, width);
    const cells = this.edit(this.y), {x, style} = this;
    this.splitWide(cells, x);
    this.splitWide(cells, x + width);
    cells[x] = {text: character, style, wide};
    if (wide) cells[x + 1] = {text: '', style};
    this.lastPrinted = character;
    this.moveTo(x + width, this.y);
    this.wrapPending = x + width >= this.columns;
  }

  combine(mark) {
    const cells = this.edit(this.y);
    let x = this.wrapPending ? this.x : this.x - 1;
    if (cells[x]?.text === '') x--;
    if (cells[x]?.text.length < LONGEST_CELL) cells[x] = {...cells[x], text: cells[x].text + mark};
  }

  // Erases a wide character that lies across the left edge of column x.
  splitWide(cells, x) {
    if (cells[x]?.text === '') cells.fill(this.blank(), Math.max(0, x - 1), x + 1);
  }

  moveTo(x, y) {
    this.x = clamp(x, 0, this.columns - 1);
    this.y = clamp(y, 0, this.rows - 1);
    this.wrapPending = false;
  }

  tab(count) {
    this.moveTo((Math.floor(this.x / TAB_WIDTH) + count) * TAB_WIDTH, this.y);
  }

  cursor() {
    const {x, y, style, charset, charsets} = this;
    return {x, y, style, charset, charsets: [...charsets]};
  }

  restoreCursor(cursor) {
    Object.assign(this, cursor ? {...cursor, charsets: [...cursor.charsets]} : {x: 0, y: 0, style: PLAIN});
    this.moveTo(this.x, this.y);
  }

  setRegion(top, bottom) {
    if (top >= bottom) return;
    Object.assign(this, {top, bottom});
    this.moveTo(0, this.originMode ? top : 0);
  }

  useAlternateScreen(on) {
    if (on === Boolean(this.normalLines)) return;
    if (on) return Object.assign(this, {normalLines: this.lines, normalCursor: this.cursor(), lines: this.blankLines(this.rows)});
    Object.assign(this, {lines: this.normalLines, normalLines: null});
    this.restoreCursor(this.normalCursor);
  }

  newLine() {
    this.x = 0;
    this.lineFeed();
  }

  lineFeed() {
    const scrolls = this.y === this.bottom;
    if (scrolls && this.top === 0 && !this.normalLines) this.keep([this.lines[0]]);
    if (scrolls) this.scrollUp(this.top, 1);
    this.moveTo(this.x, scrolls ? this.y : this.y + 1);
  }

  keep(lines) {
    this.scrollback.push(...lines);
    while (this.scrollback.length > SCROLLBACK_LINES) this.scrollback.shift();
  }

  scrollUp(from, wanted) {
    const count = Math.min(wanted, this.bottom + 1 - from);
    this.lines.splice(from, count);
    this.lines.splice(this.bottom + 1 - count, 0, ...this.blankLines(count));
  }

  scrollDown(from, wanted) {
    const count = Math.min(wanted, this.bottom + 1 - from);
    this.lines.splice(this.bottom + 1 - count, count);
    this.lines.splice(from, 0, ...this.blankLines(count));
  }

  // Deletes or inserts cells at the cursor, and moves the rest of the line.
  shiftCells(deleted, inserted) {
    const cells = this.edit(this.y);
    this.splitWide(cells, this.x);
    this.splitWide(cells, this.x + deleted);
    cells.splice(this.x, deleted, ...Array(Math.min(inserted, this.columns)).fill(this.blank()));
    while (cells.length < this.columns) cells.push(this.blank());
    cells.length = this.columns;
  }

  eraseInDisplay(part) {
    if (part === 3) return this.scrollback = [];
    for (let y = 0; y < this.rows; y++) if (part === 2 || (part ? y < this.y : y > this.y)) this.erase(y, 0, this.columns);
    this.runSequence('K', [part]);
  }

  erase(y, from, to) {
    const cells = this.edit(y);
    this.splitWide(cells, from);
    this.splitWide(cells, to);
    cells.fill(this.blank(), from, to);
  }

  edit(y) {
    this.lines[y].changed = true;
    return this.lines[y].cells;
  }

  blank() {
    const {background} = this.style;
    return {text: ' ', style: background === undefined ? PLAIN : {background}};
  }

  blankLines(count) {
    return Array.from({length: count}, () => ({cells: Array(this.columns).fill(this.blank()), changed: true}));
  }
}
