// A view is a function that describes the page by h(); patch() makes the document so, and leaves alone what is so
// already, with its focus and selection. Text is only ever text.

// h('a.button', {href}, ...children). Children are descriptions, text, elements, lists of those, or nothing.
export function h(selector, ...rest) {
  const [tag, ...classes] = selector.split('.');
  const props = rest[0]?.constructor === Object ? {...rest.shift()} : {};
  props.class = [...classes, props.class].filter(Boolean).join(' ') || null;
  return new Description(tag || 'div', props, rest);
}

class Description {
  constructor(tag, props, children) {
    Object.assign(this, {tag, props, children});
  }
}

function setProps(element, props) {
  const before = element.described?.props ?? {};
  for (const name in {...before, ...props}) {
    const value = props[name];
    if (value === before[name] || name === 'key' || (name === 'value' && element === document.activeElement)) continue;
    if (name.startsWith('on') || name === 'value' || name === 'checked') element[name] = value ?? null;
    else if (name === 'style') element.style.cssText = value ?? '';
    else if (value == null || value === false) element.removeAttribute(name);
    else element.setAttribute(name, value);
  }
}

function nodeFor(wanted, node) {
  if (wanted instanceof Node) return wanted;
  if (!(wanted instanceof Description)) {
    const text = typeof wanted === 'string' || typeof wanted === 'number' ? String(wanted) : '';
    return node instanceof Text && node.data === text ? node : new Text(text);
  }
  const {tag, props, children} = wanted;
  if (node?.described?.tag !== tag || node.described.props.key !== props.key) {
    const drawn = tag === 'svg' || tag === 'path';
    node = drawn ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
  }
  patch(node, children);
  setProps(node, props);
  node.described = wanted;
  return node;
}

export function patch(parent, children) {
  const present = [...parent.childNodes], wanted = children.flat(Infinity);
  const nodes = wanted.map((child, i) => nodeFor(child, present[i]));
  present.forEach((node, i) => node !== nodes[i] && node.parentNode === parent && node.remove());
  nodes.forEach((node, i) => node !== present[i] && (i ? nodes[i - 1].after(node) : parent.prepend(node)));
}

let draw, frame, timer;

export function mount(view) {
  draw = () => patch(document.body, [view()]);
  redraw();
}

export function redraw() {
  frame ||= requestAnimationFrame(() => {
    frame = 0;
    draw?.();
  });
}

// For news, which may come by the thousand.
export function redrawSoon() {
  timer ||= setTimeout(() => {
    timer = 0;
    redraw();
  }, 200);
}
