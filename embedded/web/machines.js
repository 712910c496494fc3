// At a hub: the machines that wait to enroll or to be unlocked.
import {carryOut, changes} from './actions.js';
import {h} from './dom.js';
import {count} from './format.js';
import {may} from './kinds.js';
import {polled} from './live.js';
import {badge, card, named, paged} from './widgets.js';

const PATH = '/v1-skerry/hub/machines', KIND = {api: 'skerry.io/v1', plural: 'machines', atHub: true}, REFRESH_MS = 5e3, SHOWN = 10;

function approve(fingerprint) {
  const place = prompt('Its place, as SITE or SITE/NODE. Leave it empty to use its entry in Git.')?.trim();
  if (place === undefined) return;
  carryOut(`Approve ${fingerprint}${place && ` as ${place}`}`, [PATH, {method: 'POST', body: {action: 'approve', fingerprint, place}}]);
}

const machineRow = ({fingerprint, state, site, node, hostname, address, serial, macs, tpm, tpmCertified, message}) => [
  named('', fingerprint, [node ? `${site}/${node}` : site ?? hostname, address].filter(Boolean).join(' · ')), badge(state, ['Refused', 'Locked'].includes(state) ? 'bad' : 'busy'), serial, macs?.join(' '),
  tpm && (tpmCertified ? 'certified' : 'uncertified'), message,
  state === 'Pending' && changes.allowed && h('button', {disabled: !may('create', KIND), onclick: () => approve(fingerprint)}, 'Approve')];

export function waitingMachines() {
  const machines = may('list', KIND) && polled(PATH, {query: {waiting: 'true'}}, () => REFRESH_MS).value?.items;
  return machines?.length > 0 && h('.machines', card(['Waiting machines', h('small', count(machines.length))],
    paged(['Fingerprint', 'State', 'Serial', 'MAC', 'TPM', 'Message', ''], machines, machineRow, SHOWN, 'machines')));
}
