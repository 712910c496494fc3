// Sites on a map in Mercator's projection. Those that lie close together are one ring, coloured by their states.
import {h} from './dom.js';
import {TONES, tone} from './format.js';
import {href, setParams} from './route.js';
import {icon} from './widgets.js';

const APART = 52, MOST_SCALE = 20000;  // pixels between rings; pixels a degree
const canvas = document.createElement('canvas'), pen = canvas.getContext('2d');
let outline, points = [], clusters = [], shownEntries = [], shownColour, subject, frame;
let view, moved = false;  // {x, y, scale}; until the user moves it, it holds all points

const mercator = latitude => -Math.asinh(Math.tan(Math.max(-85, Math.min(85, latitude)) * Math.PI / 180)) * 180 / Math.PI;
const colour = name => getComputedStyle(document.documentElement).getPropertyValue('--' + name);
export const placeOf = ({object: {spec}}) => spec?.location && `${spec.location.latitude.toFixed(2)},${spec.location.longitude.toFixed(2)}`;

function trace(lines) {
  const path = new Path2D();
  for (const line of lines)
    for (let i = 0, x = 0, y = 0; i < line.length; i += 2)
      path[i ? 'lineTo' : 'moveTo']((x += line[i]) / 10, mercator((y += line[i + 1]) / 10));
  return path;
}

function loadOutline() {
  outline = {land: new Path2D(), borders: new Path2D()};
  fetch('world.json').then(answer => answer.json()).then(world => {
    outline = {land: trace(world.land), borders: trace(world.borders)};
    repaint();
  }, () => setTimeout(loadOutline, 10e3));
}

function around(some, mostScale) {
  const range = axis => some.reduce(([low, high], p) => [Math.min(low, p[axis]), Math.max(high, p[axis])], [Infinity, -Infinity]);
  const [left, right] = some.length ? range('x') : [-150, 150], [top, bottom] = some.length ? range('y') : [-80, 40];
  const scale = Math.min((canvas.clientWidth - 80) / (right - left), (canvas.clientHeight - 80) / (bottom - top), mostScale);
  return {x: (left + right) / 2, y: (top + bottom) / 2, scale};
}

// By the cells of a grid first; then, largest first, a cell takes in those that are too close.
function clustered(left, top, width, height) {
  const cells = new Map(), size = APART / 2 / view.scale, found = [];
  for (const point of points) {
    const x = point.x * view.scale + left, y = point.y * view.scale + top;
    if (x < -APART || y < -APART || x > width + APART || y > height + APART) continue;
    const key = Math.floor(point.x / size) * 1e6 + Math.floor(point.y / size);
    const cell = cells.get(key) ?? cells.set(key, {x, y, members: []}).get(key), n = cell.members.push(point);
    cell.x += (x - cell.x) / n;
    cell.y += (y - cell.y) / n;
  }
  for (const cell of [...cells.values()].sort((a, b) => b.members.length - a.members.length)) {
    const near = found.find(other => Math.hypot(other.x - cell.x, other.y - cell.y) < 2 * radius(other) + 8);
    if (near) near.members = near.members.concat(cell.members);
    else found.push(cell);
  }
  return found;
}

const radius = ({members}) => members.length === 1 ? 6 : 10 + 3 * Math.log10(members.length);

function disc({x, y}, size, fill, from = 0, to = 1) {
  pen.beginPath();
  pen.moveTo(x, y);
  pen.arc(x, y, size, (from - 0.25) * 2 * Math.PI, (to - 0.25) * 2 * Math.PI);
  pen.fillStyle = fill;
  pen.fill();
}

function paintCluster(cluster, colours) {
  const {x, y, members} = cluster, n = members.length, size = radius(cluster);
  // One site in trouble among a thousand is still seen.
  const shares = TONES.map(shade => members.filter(p => p.tone === shade).length).map(some => some && Math.max(some, n / 20));
  const whole = shares.reduce((a, b) => a + b);
  let from = 0;
  disc(cluster, size + 2, colours.card);
  shares.forEach((share, i) => disc(cluster, size, colours[TONES[i]], from, from += share / whole));
  if (n > 1) disc(cluster, size - 4, colours.card);
  pen.fillStyle = colours.text;
  if (n > 1) pen.fillText(n < 1000 ? n : `${+(n / 1000).toFixed(1)}k`, x, y + 4);
  else if (clusters.length < 16) pen.fillText(members[0].entry.name, x, y + 22);
}

function paint() {
  frame = 0;
  const width = canvas.clientWidth, height = canvas.clientHeight, dots = devicePixelRatio;
  if (!width) return;
  if (!moved) view = around(points, 28);
  const colours = Object.fromEntries([...TONES, 'card', 'text', 'land', 'coast'].map(name => [name, colour(name)]));
  const left = width / 2 - view.x * view.scale, top = height / 2 - view.y * view.scale;
  Object.assign(canvas, {width: width * dots, height: height * dots});
  pen.setTransform(dots * view.scale, 0, 0, dots * view.scale, dots * left, dots * top);
  Object.assign(pen, {fillStyle: colours.land, strokeStyle: colours.coast, lineWidth: 0.8 / view.scale, lineJoin: 'round'});
  pen.fill(outline.land, 'evenodd');
  pen.stroke(outline.land);
  pen.stroke(outline.borders);
  pen.setTransform(dots, 0, 0, dots, 0, 0);
  Object.assign(pen, {font: `600 10.5px ${getComputedStyle(canvas).fontFamily}`, textAlign: 'center'});
  clusters = clustered(left, top, width, height);
  for (const cluster of clusters) paintCluster(cluster, colours);
}

function repaint() {
  frame ||= requestAnimationFrame(paint);
}

function look(at) {
  moved = Boolean(at);
  view = at ?? view;
  repaint();
}

const pan = (dx, dy) => look({...view, x: view.x - dx / view.scale, y: view.y - dy / view.scale});

// The point that is dx, dy from the middle stays where it is.
function zoom(factor, dx = 0, dy = 0) {
  const scale = Math.max(0.7, Math.min(MOST_SCALE, view.scale * factor)), shift = 1 / view.scale - 1 / scale;
  look({x: view.x + dx * shift, y: view.y + dy * shift, scale});
}

const clusterAt = event => clusters.find(c => Math.hypot(c.x - event.offsetX, c.y - event.offsetY) < radius(c) + 12);
const fingers = new Map();
const distance = (a, b) => Math.hypot(a.x - b.x, a.y - b.y);
let travelled = 0;

Object.assign(canvas, {
  tabIndex: 0,
  ariaLabel: 'Map of sites. Arrows move it, plus and minus zoom.',
  onpointerdown(event) {
    canvas.setPointerCapture(event.pointerId);
    fingers.set(event.pointerId, event);
    travelled = 0;
  },
  onlostpointercapture: event => fingers.delete(event.pointerId),
  onpointermove(event) {
    const before = fingers.get(event.pointerId), other = [...fingers.values()].find(finger => finger !== before);
    const members = clusterAt(event)?.members;
    canvas.style.cursor = members ? 'pointer' : '';
    canvas.title = members?.slice(0, 8).map(({entry}) => `${entry.name}: ${entry.state}`).join('\n') ?? '';
    if (!before) return;
    fingers.set(event.pointerId, event);
    travelled += distance(event, before);
    if (other) zoom((distance(event, other) + 1) / (distance(before, other) + 1));
    else pan(event.x - before.x, event.y - before.y);
  },
  onclick(event) {
    const members = travelled < 8 && clusterAt(event)?.members;
    if (!members) return;
    const {entry} = members[0];
    if (members.length === 1) location.hash = href('sites', entry.name);
    else if (members.every(p => placeOf(p.entry) === placeOf(entry))) setParams({at: placeOf(entry)});
    else look(around(members, MOST_SCALE));
  },
  onwheel(event) {
    if (document.activeElement !== canvas && !event.ctrlKey) return;  // the page scrolls
    event.preventDefault();
    zoom(2 ** (-event.deltaY / 300), event.offsetX - canvas.clientWidth / 2, event.offsetY - canvas.clientHeight / 2);
  },
  onkeydown(event) {
    const step = {ArrowLeft: [60, 0], ArrowRight: [-60, 0], ArrowUp: [0, 60], ArrowDown: [0, -60]}[event.key];
    const factor = {'+': 2, '=': 2, '-': 0.5}[event.key];
    if (step) pan(...step);
    if (factor) zoom(factor);
    if (step) event.preventDefault();
  },
});
new ResizeObserver(repaint).observe(canvas);

// When `about` changes, the map goes to where the sites are.
export function siteMap(entries, about) {
  if (!outline) loadOutline();
  const same = entries.length === shownEntries.length && entries.every((entry, i) => entry === shownEntries[i]);
  if (!same || about !== subject || shownColour !== colour('land')) {
    moved &&= about === subject;
    [shownEntries, subject, shownColour] = [entries, about, colour('land')];
    points = entries.filter(entry => entry.object.spec?.location).map(entry => {
      const {latitude, longitude} = entry.object.spec.location;
      return {x: longitude, y: mercator(latitude), tone: tone(entry.state), entry};
    });
    repaint();
  }
  const button = (label, content, onclick) => h('button', {'aria-label': label, onclick}, content);
  return h('.card.map', canvas,
    h('.zoom', button('Zoom in', '+', () => zoom(2)), button('Zoom out', '−', () => zoom(0.5)), button('Show all', icon('fit'), () => look())),
    points.length < entries.length && h('small', `${entries.length - points.length} without spec.location`));
}
