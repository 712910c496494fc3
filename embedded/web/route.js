// Where the user is: #/KIND[/NAMESPACE][/NAME]?settings. Every view has an address.
import {redraw} from './dom.js';

export const path = () => location.hash.split('?')[0].split('/').slice(1).filter(part => /^[a-z0-9][-\w.:]*$/.test(part));
const params = () => new URLSearchParams(location.hash.split('?')[1]);
export const param = name => params().get(name) ?? '';
export const href = (...parts) => '#/' + parts.filter(Boolean).join('/');

export function setParams(changes) {
  const all = params();
  for (const [name, value] of Object.entries(changes)) value ? all.set(name, value) : all.delete(name);
  history.replaceState(null, '', `${href(...path())}?${all}`);
  redraw();
}
