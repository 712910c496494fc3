// All that the page can change. Nothing is offered until the user has thrown the switch, which a reload throws back.
import {call} from './api.js';
import {h, redraw} from './dom.js';
import {may, objectPath} from './kinds.js';
import {site} from './route.js';

export const changes = {allowed: false, outcome: null};

const annotate = (name, value) => ({metadata: {annotations: {[name]: value}}});
const sync = () => annotate('skerry.io/sync', new Date().toISOString());
const flip = (spec, field, word) => ({[spec[field] ? 'Resume' : word]: {spec: {[field]: !spec[field]}}});

// For each kind: the merge patches that make sense now, by their labels.
const PATCHES = {
  sources: ({spec}) => ({Fetch: sync(), ...flip(spec, 'suspend', 'Suspend')}),
  applications: ({spec, status}) => ({
    Sync: sync(),
    ...flip(spec, 'suspend', 'Suspend'),
    Prune: status?.pruneToken && annotate('skerry.io/confirm-prune', status.pruneToken),
  }),
  sites: ({spec, status}) => ({
    ...flip(spec, 'paused', 'Pause'),
    Retry: status?.health === 'Degraded' && {spec: {attempt: (spec.attempt ?? 0) + 1}},
  }),
  fleets: ({spec, status}) => ({
    ...flip(spec, 'paused', 'Pause'),
    Abort: ['Progressing', 'Paused'].includes(status?.state) && {spec: {abort: status.revision}},
    Retry: status?.state === 'Stopped' && {spec: {abort: null, attempt: (spec.attempt ?? 0) + 1}},
  }),
  rollouts: ({metadata: {resourceVersion}, status = {}}) => ({
    // Of the pause that the user has seen, not of a later one.
    Promote: status.pauseConditions?.length && {metadata: {resourceVersion}, status: {pauseConditions: null}},
    Abort: !status.abort && status.phase !== 'Healthy' && {status: {abort: true}},
    Retry: status.abort && {status: {abort: false}},
  }),
};

// Returns [path, options] for a request that makes the change and that the user may send.
function requestFor(kind, metadata, patch) {
  const {namespace, name} = metadata, subresource = patch.status && 'status';
  if (may('patch', kind, {namespace, name, subresource}))
    return [objectPath(kind, metadata, subresource), {method: 'PATCH', body: patch, headers: {'Content-Type': 'application/merge-patch+json'}}];
  return ['sites', 'fleets'].includes(kind.plural) && may('update', kind, {name, subresource: 'rollout'}) &&
    ['/v1-skerry/hub/rollout', {method: 'POST', body: {...patch, site: kind.plural === 'sites' ? name : undefined}}];
}

export async function carryOut(what, request) {
  if (!confirm(`${what}?`)) return;
  const outcome = await call(...request).then(
    () => ({tone: 'good', text: `${what}: asked for.`}),
    error => ({tone: 'bad', text: error.code ? error.message : `${what}: no answer. It may or may not have happened.`}));
  changes.outcome = {...outcome, until: Date.now() + 8000};
  redraw();
}

export function actions(kind, object) {
  if (!changes.allowed) return null;
  const {name} = object.metadata;
  return h('.actions', Object.entries(PATCHES[kind.plural]?.(object) ?? {}).filter(([, patch]) => patch).map(([label, patch]) => {
    const request = requestFor(kind, object.metadata, patch);
    return h('button', {
      disabled: !request, title: !request && 'Your rights do not allow this',
      onclick: () => carryOut(`${label} ${kind.kind.toLowerCase()} ${name}${site() && !kind.atHub ? ` at ${site()}` : ''}`, request),
    }, label);
  }));
}
