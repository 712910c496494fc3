// Feeds: data that keeps itself current while a view uses it. One that is not used rests, and goes on later where it was.
import {call, isOfSite, lines, link, parse, refusal, stream} from './api.js';
import {redraw, redrawSoon} from './dom.js';

const LINGER_MS = 20e3, QUIET_MS = 10e3, MOST_FEEDS = 60, MOST_SITE_OBJECTS = 20000;
export const TABLE = {Accept: 'application/json;as=Table;g=meta.k8s.io;v=v1'};
const feeds = new Map(), shown = new Set();
let unreachable = false;

const sleep = ms => new Promise(resolve => setTimeout(resolve, ms));

// step() fetches or follows, and tells in how many milliseconds it is to be called again.
export class Feed {
  loaded = false;
  error = null;      // what the server has refused
  staleSince = 0;

  constructor(path) {
    this.path = path;
    this.ofSite = isOfSite(path);  // A site's link may be metered.
  }

  async start() {
    const {signal} = this.running = new AbortController();
    if (this.ofSite && this.due > Date.now()) {
      this.staleSince = 0;  // It was stopped between two steps, and has missed none.
      await sleep(this.due - Date.now());
    }
    while (!signal.aborted) {
      await sleep(await this.step(signal).then(pause => {
        this.due = Date.now() + pause;
        return pause;
      }, error => signal.aborted ? 0 : this.failed(error)));
    }
  }

  stop() {
    this.running?.abort();
    this.running = null;
    this.staleSince ||= link.heard;
  }

  fresh() {
    this.loaded ? redrawSoon() : redraw();
    Object.assign(this, {loaded: true, error: null, staleSince: 0, backoff: 0});
  }

  failed(error) {
    const refused = error.code < 500 && error.code !== 429;
    this.error = refused || (error.code && !this.loaded) ? error : null;
    this.staleSince = this.error ? 0 : this.staleSince || link.heard;
    this.backoff = Math.min(2 * (this.backoff || 250), refused || this.ofSite ? 30e3 : 5e3);
    redraw();
    return this.backoff * (0.5 + Math.random());
  }
}

class Poll extends Feed {
  constructor(path, options, pause) {
    Object.assign(super(path), {options, pause});
  }

  async step(signal) {
    this.value = await call(this.path, {...this.options, signal});
    this.fresh();
    return this.pause(this.value);
  }
}

// A list and its watch. With `fromRow` only the columns of `kubectl get` are sent, and it makes objects of them.
class Collection extends Feed {
  objects = new Map();

  constructor(path, query, fromRow) {
    Object.assign(super(path), {fromRow, query: {...query, includeObject: fromRow && 'None'}});
    this.headers = fromRow && TABLE;
  }

  // The same array until something changes.
  get items() {
    return this.error ? [] : this.array ??= [...this.objects.values()];
  }

  take(answer, into, deleted) {
    this.columns = answer.columnDefinitions ?? this.columns;
    const named = ({cells}) => Object.fromEntries(this.columns.map(({name}, i) => [name, cells[i]]));
    for (const object of answer.rows?.map(row => this.fromRow(named(row))) ?? answer.items ?? [answer]) {
      const key = `${object.metadata.namespace}/${object.metadata.name}`;
      delete object.metadata.managedFields;
      deleted ? into.delete(key) : into.set(key, object);
      if (this.ofSite && into.size > MOST_SITE_OBJECTS) {
        this.revision = this.listing = null;
        throw refusal({code: 413, message: `The site has more than ${MOST_SITE_OBJECTS} of these. Choose a namespace.`});
      }
    }
    this.array = null;
  }

  // A broken link costs one page. What was there is shown until the last has come.
  async listPage(signal) {
    const listing = this.listing ??= {objects: new Map()};
    const query = {...this.query, limit: this.fromRow ? 2000 : 250, continue: listing.next};
    const page = await call(this.path, {query, headers: this.headers, signal});
    this.take(page, listing.objects);
    listing.next = page.metadata.continue;
    if (!this.loaded || !listing.next) this.objects = listing.objects;
    if (listing.next) return redraw();
    this.revision = page.metadata.resourceVersion;
    this.listing = null;
    this.fresh();
  }

  async watch(signal) {
    const query = {...this.query, watch: true, resourceVersion: this.revision, allowWatchBookmarks: true, timeoutSeconds: 110};
    await lines(this.path, {query, headers: this.headers, signal, patience: 125e3}, events => {
      for (const {type, object} of events.map(parse)) {
        if (type === 'ERROR') throw refusal(object);
        if (type !== 'BOOKMARK') this.take(object, this.objects, type === 'DELETED');
        this.revision = object.metadata.resourceVersion;
      }
      this.fresh();
    });
    return 500;
  }

  async step(signal) {
    try {
      return await (this.revision ? this.watch(signal) : this.listPage(signal));
    } catch (error) {
      const mayOnlyList = error.code === 403 && this.revision;
      if (error.code !== 410 && error.code !== 504 && !mayOnlyList) throw error;
      this.revision = this.listing = null;
      if (mayOnlyList) return 10e3;
      this.staleSince ||= link.heard;
      return 500;
    }
  }
}

export function use(key, make) {
  const name = JSON.stringify(key), feed = feeds.get(name) ?? make();
  feeds.set(name, feed);
  shown.add(feed);
  feed.used = Date.now();
  if (!feed.running) feed.start();
  return feed;
}

export const watched = (path, query, fromRow) => use([path, query, !fromRow], () => new Collection(path, query, fromRow));
export const polled = (path, options, pause = () => 600e3) => use([path, options], () => new Poll(path, options, pause));

// Nothing is fetched from a site unless it is on screen, so these feeds do not linger.
function stopSiteFeeds(unwanted) {
  for (const feed of feeds.values()) if (feed.ofSite && feed.running && unwanted(feed)) feed.stop();
}
document.addEventListener('visibilitychange', () => document.hidden ? stopSiteFeeds(() => true) : redraw());

// Draws a view, and tells since when what it shows is not known to be true; 0 if it is.
export function withAge(view) {
  shown.clear();
  const content = view(), times = [...shown].map(feed => feed.staleSince).filter(Boolean);
  stopSiteFeeds(feed => !shown.has(feed));
  return [content, times.length && Math.min(...times)];
}

// A dead link and a quiet cluster sound alike, so after a silence the server is asked.
async function listen() {
  const asked = Date.now();
  if (feeds.size && !document.hidden && (unreachable || asked - link.heard > QUIET_MS)) {
    await stream('/ping', {signal: AbortSignal.timeout(QUIET_MS)}, () => {}).catch(() => {});
    if (unreachable !== link.heard < asked) feeds.forEach(feed => feed.stop());
    unreachable = link.heard < asked;
  }
  setTimeout(listen, 2000);
}
listen();

// A hidden tab is not drawn, so all its feeds come to rest.
setInterval(() => {
  for (const [name, feed] of feeds) {
    if (Date.now() - feed.used < LINGER_MS) continue;
    feed.stop();
    if (feeds.size > MOST_FEEDS && !shown.has(feed)) feeds.delete(name);
  }
  redraw();
}, 2000);
