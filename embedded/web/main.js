// The frame around all views: which one is shown, the bars, the keyboard.
import {changes} from './actions.js';
import {detailView} from './detail.js';
import {h, mount, redraw} from './dom.js';
import {duration} from './format.js';
import {kinds, listOf, may, scope} from './kinds.js';
import {listView, searchView} from './lists.js';
import {polled, withAge} from './live.js';
import {href, path, rootHref, site} from './route.js';
import {currentPage, hasRecorder, isListed, navigation, pagesOf, sections, sectionsKnown} from './sections.js';
import {arrive, signOut, token} from './session.js';
import {complain, signInView} from './sign_in.js';
import {siteObstacle} from './site.js';
import {empty, heading, icon} from './widgets.js';

function userName() {
  const review = polled('/apis/authentication.k8s.io/v1/selfsubjectreviews', {method: 'POST', body: {kind: 'SelfSubjectReview'}});
  return review.error ? '' : review.value?.status.userInfo.username;
}

function content() {
  const user = userName();
  if (user === undefined || !sectionsKnown()) return empty('Loading…');
  const page = currentPage(), kind = kinds[page], rest = path().slice(1), section = sections().find(s => s.pages.includes(page));
  if (site() && page === 'health') return detailView(kinds.sites, '', site());
  const obstacle = site() && siteObstacle();
  if (obstacle) return obstacle;
  const everywhere = may('list', kinds.pods);
  if (everywhere === undefined) return empty('Loading…');
  scope.namespace = sessionStorage[namespaceKey()] || (everywhere ? '' : /^system:serviceaccount:(.*):/.exec(user)?.[1] ?? 'default');
  if (page === 'search') return searchView(isListed);
  if (kind && rest.length) return detailView(kind, rest.at(-2) ?? '', rest.at(-1), hasRecorder());
  if (!kind && !section) return empty('There is no such page.');
  if (section?.ownHeading) return section.view();
  const tabs = section?.pages.length > 1 ? pagesOf(section) : [];
  return [
    heading((section ?? kind).title, !kind?.global && namespaceChoice(everywhere)),
    tabs.length > 1 && h('nav.tabs', tabs.map(one => h('a', {href: href(one), 'aria-current': one === page}, kinds[one].title))),
    (section?.view ?? listView)(kind),
  ];
}

// Each site has its own choice.
const namespaceKey = () => `namespace ${site()}`;

// Who may not list namespaces types the name of his.
function namespaceChoice(everywhere) {
  const namespaces = {api: 'v1', plural: 'namespaces', global: true, fromRow: row => ({metadata: {name: row.Name}})};
  const props = {'aria-label': 'Namespace', title: 'Namespace', value: scope.namespace, onchange({target}) {
    sessionStorage[namespaceKey()] = target.value.trim().toLowerCase();
    redraw();
  }};
  if (!may('list', namespaces)) return h('input.namespace', props);
  const names = [...new Set([scope.namespace, ...listOf(namespaces).items.map(o => o.metadata.name)])].filter(Boolean).sort();
  return h('select.namespace', {...props, key: names.join()},
    everywhere && h('option', {value: ''}, 'All namespaces'), names.map(name => h('option', name)));
}

const darkSystem = matchMedia('(prefers-color-scheme: dark)');
const isDark = () => localStorage.dark ? localStorage.dark === 'true' : darkSystem.matches;

const switchFor = (label, checked, set) => h('label.switch', label,
  h('input', {type: 'checkbox', role: 'switch', checked, onchange: ({target}) => redraw(set(target.checked))}));

const userMenu = () => h('details.menu',
  h('summary', {'aria-label': 'Account and settings'}, icon('user'), h('span', changes.allowed ? 'Can change' : 'Read-only')),
  h('.card', h('small', userName()),
    switchFor('Allow changes', changes.allowed, on => changes.allowed = on),
    switchFor('Dark', isDark(), on => localStorage.dark = on === darkSystem.matches ? '' : on),
    h('button', {onclick: () => signOut()}, 'Sign out')));

// An object that is not as expected spoils its view, not the way out of it.
function contentOrError() {
  try {
    return content();
  } catch (error) {
    reportError(error);
    return h('p.notice.bad', `This cannot be shown: ${error.message}`);
  }
}

function frame() {
  document.documentElement.classList.toggle('dark', isDark());
  if (!token()) return signInView();
  const [[shown, menu], staleSince] = withAge(() => [contentOrError(), navigation()]), {outcome} = changes;
  document.title = [path().at(-1) ?? (site() ? '' : location.hostname), site(), 'Skerry'].filter(Boolean).join(' · ');
  return [
    h('header.top',
      h('a.brand', {href: rootHref(), 'aria-label': 'Skerry'}, h('img', {src: 'icon.svg', alt: '', width: 28, height: 28}), h('span', 'Skerry')),
      site() && h('a.site', {href: href(), title: 'The open site'}, site()),
      h('a.search', {href: href('search')}, icon('search'), h('span', 'Search'), h('kbd', '/')),
      h('span.badge.link', {class: staleSince ? 'warn' : 'good', role: 'status'}, staleSince ? 'Not live' : 'Live'), userMenu()),
    menu,
    h('main', {key: href(...path())}, shown),
    h('.toasts',
      staleSince > 0 && h('p.notice.warn.stale', `No connection: this is ${duration(Date.now() - staleSince)} old. Trying again…`),
      outcome?.until > Date.now() && h('p.notice', {class: outcome.tone, role: 'alert'}, outcome.text)),
  ];
}

const all = selector => [...document.querySelectorAll(selector)];
const focusFilter = () => all('.filter')[0]?.focus();
const closeMenu = () => all('.menu')[0]?.removeAttribute('open');

function moveFocus(by) {
  const links = all('main .named a');
  links[links.indexOf(document.activeElement) + by]?.focus();
}

const KEYS = {
  '/': () => currentPage() === 'search' ? focusFilter() : location.hash = href('search'),
  f: focusFilter,
  j: () => moveFocus(1),
  k: () => moveFocus(-1),
  ...Object.fromEntries(Array.from({length: 9}, (_, i) => [i + 1, () => all('.sections a:not(.back)')[i]?.click()])),
};

addEventListener('keydown', event => {
  const {key, target} = event;
  if (key === 'Escape') {
    closeMenu();
    target.blur();
  }
  const action = target.matches('.filter') && key === 'Enter' ? KEYS.j : !target.matches('input, select') && KEYS[key];
  if (!action || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  action();
});
addEventListener('click', ({target}) => target.closest('.menu') || closeMenu());
addEventListener('hashchange', () => {
  if (location.hash.startsWith('#token=')) return location.reload();
  scrollTo(0, 0);
  redraw();
  if (path()[0] === 'search') requestAnimationFrame(focusFilter);
});
darkSystem.onchange = redraw;

await arrive().catch(complain);
mount(frame);
