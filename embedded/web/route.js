// Where the user is: #[/sites/SITE]/KIND[/NAMESPACE][/NAME]?settings. Every view has an address.
import {redraw} from './dom.js';

const parts = () => location.hash.split('?')[0].split('/').slice(1).filter(part => /^[a-z0-9][-\w.:]*$/.test(part));
const params = () => new URLSearchParams(location.hash.split('?')[1]);

// The site that is open at a hub, or ''. path() and href() are relative to it, so a view works the same in any cluster.
export const site = () => parts()[0] === 'sites' && parts()[1] || '';
export const path = () => parts().slice(site() ? 2 : 0);
export const param = name => params().get(name) ?? '';
export const rootHref = (...parts) => '#/' + parts.filter(Boolean).join('/');
export const href = (...parts) => site() && parts[0] !== 'sites' ? rootHref('sites', site(), ...parts) : rootHref(...parts);

export function setParams(changes) {
  const all = params();
  for (const [name, value] of Object.entries(changes)) value ? all.set(name, value) : all.delete(name);
  history.replaceState(null, '', `${href(...path())}?${all}`);
  redraw();
}
