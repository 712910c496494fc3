// Charts of what a node or a pod has used.
import {h, redraw} from './dom.js';
import {bytes, cores, duration, quantity} from './format.js';
import {apiRoot} from './kinds.js';
import {polled} from './live.js';
import {param} from './route.js';
import {card, empty, toggle, waiting} from './widgets.js';

let pointed = null;  // where the pointer is, from 0 (left) to 1

function point(event) {
  const {left, width} = event.currentTarget.getBoundingClientRect();
  pointed = event.type === 'pointerleave' ? null : (event.x - left) / width;
  redraw();
}

// Samples are [age, value], oldest first. Where some are missing the line has a gap.
function chart(title, samples, period, format, limit) {
  const span = Math.max(samples[0][0], 10 * period), top = Math.max(...samples.map(([, value]) => value)) * 1.25 || 0.001;
  const x = ([age]) => 100 - 100 * age / span, xy = sample => `${x(sample)} ${100 - 100 * sample[1] / top}`;
  const runs = [];
  samples.forEach((sample, i) => i && samples[i - 1][0] - sample[0] < 1.9 * period ? runs.at(-1).push(sample) : runs.push([sample]));
  const off = sample => Math.abs(x(sample) - 100 * (pointed ?? 1)), shown = samples.reduce((a, b) => off(a) < off(b) ? a : b);
  return h('figure.chart',
    h('figcaption', h('span', title), h('b', format(shown[1])),
      h('small', limit > 0 && `${Math.round(100 * shown[1] / limit)} % of ${format(limit)}`,
        shown[0] > 2 * period && ` ${duration(shown[0] * 1000)} ago`), h('small.top', format(top))),
    h('svg', {viewBox: '0 0 100 100', preserveAspectRatio: 'none', 'aria-hidden': true, onpointermove: point, onpointerleave: point},
      h('path.grid', {d: 'M0 0H100M0 50H100M0 100H100'}),
      h('path.area', {d: runs.map(run => `M${x(run[0])} 100L${run.map(xy).join('L')}V100z`).join('')}),
      h('path.line', {d: runs.map(run => `M${run.map(xy).join('L')}h0`).join('')}),
      h('path.line.mark', {d: `M${xy(shown)}h0`})),
    h('.axis', h('small', `${duration(span * 1000)} ago`), h('small', 'now')));
}

// A pod has none unless all its containers have one.
const limitOf = ({spec, status}, name) => spec.containers
  ? spec.containers.reduce((sum, c) => sum + (quantity(c.resources?.limits?.[name]) || NaN), 0)
  : quantity(status.capacity?.[name]);

export function usageCard(object, title = 'Resource use') {
  const {namespace, name} = object.metadata, query = {namespace, name, seconds: param('span') ? 86400 : 3600};
  const feed = polled(`${apiRoot()}/ui/usage`, {query}, ({points}) => points.length ? 30e3 : 3e3), {points = [], period} = feed.value ?? {};
  return card([title, h('.choice', toggle('.chip', 'span', '', 'Hour'), toggle('.chip', 'span', 'day', 'Day'))],
    waiting(feed) || (!points.length ? empty('Nothing is measured yet. The history begins when somebody first looks.') : h('.halves',
      chart('CPU', points.map(([age, micro]) => [age, micro / 1e6]), period, cores, limitOf(object, 'cpu')),
      chart('Memory', points.map(([age, , kib]) => [age, kib * 1024]), period, bytes, limitOf(object, 'memory')))));
}
