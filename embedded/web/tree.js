// The tree of an Application: its objects, and below each workload the ReplicaSets, Jobs and pods that it owns.
import {h} from './dom.js';
import {TONES, count, tone} from './format.js';
import {hrefTo, kinds, listOf, stateOf, whyNotWell} from './kinds.js';
import {param, setParams} from './route.js';
import {badge, card, empty, named} from './widgets.js';

const OWNED = {__proto__: null, Deployment: 'replicasets', Rollout: 'replicasets', CronJob: 'jobs', ReplicaSet: 'pods', StatefulSet: 'pods', DaemonSet: 'pods', Job: 'pods'};
const FIRST_OBJECTS = 50, MOST_CHILDREN = 50;

const worstFirst = (a, b) => TONES.indexOf(tone(a.state)) - TONES.indexOf(tone(b.state)) || !OWNED[a.kind] - !OWNED[b.kind];

// One list for each kind and namespace serves all owners. ReplicaSets that were scaled to zero are left out.
function childrenOf({kind: ownerKind, namespace, name: ownerName}) {
  const kind = kinds[OWNED[ownerKind]];
  if (!kind || !namespace) return [];
  return listOf(kind, {}, namespace).items
    .filter(({metadata}) => metadata.ownerReferences?.some(owner => owner.kind === ownerKind && owner.name === ownerName))
    .map(object => ({kind: kind.kind, namespace, name: object.metadata.name, state: stateOf(kind, object), message: whyNotWell(object)}))
    .filter(({state}) => state !== 'Idle');
}

function branches(nodes, limit) {
  return nodes.length > 0 && h('ul', nodes.sort(worstFirst).slice(0, limit).map(node => branch(node, branches(childrenOf(node), MOST_CHILDREN))),
    nodes.length > limit && h('li', h('small', `and ${count(nodes.length - limit)} more`)));
}

const branch = (node, below) =>
  h('li', h('.node', named(hrefTo(node), node.name, node.kind), badge(node.state), node.message && h('small.why', node.message)), below);

export function treeCard(application) {
  const {metadata: {namespace, name}, status: {objects = []} = {}} = application, limit = Math.max(FIRST_OBJECTS, +param('rows') || 0);
  if (!objects.length) return card('Objects', empty('It has no objects yet.'));
  const root = {kind: 'Application', namespace, name, state: stateOf(kinds.applications, application)};
  return card('Objects', h('ul.tree', branch(root, branches(objects.map(object => ({...object, state: object.health ?? 'Healthy'})), limit))),
    objects.length > limit && h('button.more', {onclick: () => setParams({rows: limit + 100})}, 'Show more'));
}
