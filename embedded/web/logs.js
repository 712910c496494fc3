// A container's log, followed. After a broken link it goes on with the next line.
import {lines} from './api.js';
import {h} from './dom.js';
import {kinds, objectPath} from './kinds.js';
import {Feed, use} from './live.js';
import {param} from './route.js';
import {card, empty, filterBox, toggle, waiting} from './widgets.js';

const FIRST_LINES = 200, MOST_LINES = 1000, LONGEST_LINE = 4000;

class Log extends Feed {
  items = [];

  constructor(path, query) {
    Object.assign(super(path), {query});
  }

  async step(signal) {
    const last = this.items.at(-1)?.time;
    let known = this.items.filter(({time}) => time === last).length;  // lines may share a time
    const query = {...this.query, timestamps: true, follow: !this.query.previous,
      tailLines: last ? MOST_LINES : FIRST_LINES, sinceTime: last?.replace(/\.\d+/, '')};
    await lines(this.path, {query, signal, patience: 300e3}, some => {
      for (const line of some) {
        const [time] = line.split(' ', 1);
        if (isNaN(Date.parse(time)) || time < last || (time === last && known-- > 0)) continue;
        const text = line.slice(time.length + 1, LONGEST_LINE).replace(/\x1b\[[\d;]*[a-zA-Z]/g, '');
        this.items.push({time, text, clock: new Date(time).toTimeString().slice(0, 9)});
      }
      this.items = this.items.slice(-MOST_LINES);
      this.fresh();
    });
    return this.query.previous || this.ofSite ? 20e3 : 5e3;
  }
}

export function logsCard({metadata, spec}) {
  const names = [...spec.containers, ...spec.initContainers ?? []].map(container => container.name);
  const query = {container: param('container') || names[0], previous: param('previous')};
  const path = objectPath(kinds.pods, metadata, 'log'), feed = use([path, metadata.uid, query], () => new Log(path, query));
  const wanted = param('q').toLowerCase(), found = feed.items.filter(({text}) => text.toLowerCase().includes(wanted));
  return card('',
    h('.tools', filterBox('Filter lines'), names.length > 1 && names.map((one, i) => toggle('.chip', 'container', i ? one : '', one)),
      toggle('.chip', 'previous', 'true', 'Before the last restart')),
    found.length ? h('.log', {tabindex: 0}, h('pre', found.map(({clock, text}) => h('', h('time', clock), text))))
      : waiting(feed) || empty('No lines.'));
}
