// The kinds that the page knows, a row for each: where they are, in what state an object is, and the columns of lists.
import {siteRoot} from './api.js';
import {ago, revision, timeOfAge} from './format.js';
import {polled, watched} from './live.js';
import {href, site} from './route.js';

const condition = (object, type) => object.status?.conditions?.find(c => c.type === type);
const holds = (object, type) => condition(object, type)?.status === 'True';
const images = ({spec}) => spec.template?.spec?.containers?.map(c => c.image?.split('/').pop()).join(', ');
const Created = object => ago(object.metadata.creationTimestamp);
const Message = object => revision(object.status?.message);
export const containers = pod => [...pod.status?.initContainerStatuses ?? [], ...pod.status?.containerStatuses ?? []];

function podState(pod) {
  const {phase, reason} = pod.status;
  if (phase === 'Succeeded') return 'Completed';
  const stuck = containers(pod).map(({state}) => state.waiting ?? (state.terminated?.exitCode && state.terminated)).find(Boolean);
  if (condition(pod, 'PodScheduled')?.reason === 'Unschedulable') return 'Unschedulable';
  return reason ?? stuck?.reason ?? (phase === 'Running' && !holds(pod, 'Ready') ? 'Unready' : phase);
}

function nodeState(node) {
  if (!holds(node, 'Ready')) return 'NotReady';
  return ['MemoryPressure', 'DiskPressure', 'PIDPressure'].find(type => holds(node, type)) ??
    (node.spec.unschedulable ? 'Cordoned' : 'Ready');
}

const ready = ({status}) => status?.readyReplicas ?? status?.numberReady ?? 0;
const wanted = ({spec, status}) => spec.replicas ?? status?.desiredNumberScheduled ?? 0;
const Ready = object => `${ready(object)}/${wanted(object)} ready`;
const workload = {
  api: 'apps/v1',
  columns: {Pods: Ready, Images: images, Created},
  state(object) {
    if (condition(object, 'Progressing')?.status === 'False') return 'Degraded';
    if (!wanted(object)) return 'Idle';
    if (ready(object) < wanted(object)) return 'Unready';
    return object.status.updatedReplicas < object.status.replicas ? 'Progressing' : 'Healthy';
  },
};

export const kinds = {
  __proto__: null,
  sites: {
    kind: 'Site', api: 'skerry.io/v1', global: true, atHub: true, state: o => o.status?.state,
    columns: {Revision: o => revision(o.status?.revision), Wave: o => o.status?.wave, 'Last news': o => ago(o.status?.seen), Message},
    fromRow: row => ({
      metadata: {name: row.Name},
      spec: {location: row.Latitude == null ? null : {latitude: row.Latitude, longitude: row.Longitude}},
      status: {state: row.State, revision: row.Revision, wave: row.Wave, seen: timeOfAge(row.Seen), message: row.Message},
    }),
  },
  fleets: {kind: 'Fleet', api: 'skerry.io/v1', global: true, atHub: true, state: o => o.status?.state, columns: {Message}},
  applications: {
    kind: 'Application', api: 'skerry.io/v1',
    state: ({status}) => status?.phase === 'Synced' && status.health !== 'Healthy' ? status.health : status?.phase,
    columns: {Revision: o => revision(o.status?.appliedRevision), Applied: o => ago(o.status?.appliedAt), Message},
  },
  sources: {
    kind: 'Source', api: 'skerry.io/v1',
    state: o => o.spec.suspend ? 'Suspended' : {True: 'Ready', False: 'Failed'}[condition(o, 'Ready')?.status],
    columns: {Revision: o => revision(o.status?.revision), Origin: o => o.status?.url, Commit: Message},
  },
  rollouts: {kind: 'Rollout', api: 'argoproj.io/v1alpha1', state: o => o.status?.phase, columns: {Pods: Ready, Images: images, Message}},
  nodes: {
    kind: 'Node', api: 'v1', global: true, state: nodeState,
    columns: {Address: o => o.status.addresses?.[0]?.address, Version: o => o.status.nodeInfo?.kubeletVersion, Created},
  },
  deployments: {kind: 'Deployment', ...workload},
  statefulsets: {kind: 'StatefulSet', ...workload},
  daemonsets: {kind: 'DaemonSet', ...workload},
  replicasets: {kind: 'ReplicaSet', ...workload},
  jobs: {
    kind: 'Job', api: 'batch/v1', columns: {Images: images, Created},
    state: o => ['Failed', 'Complete', 'Suspended'].find(type => holds(o, type)) ?? 'Progressing',
  },
  cronjobs: {
    kind: 'CronJob', api: 'batch/v1', state: o => o.spec.suspend ? 'Suspended' : 'Active',
    columns: {Schedule: o => o.spec.schedule, 'Last run': o => ago(o.status?.lastScheduleTime)},
  },
  pods: {
    kind: 'Pod', api: 'v1', state: podState,
    columns: {
      Node: o => o.spec.nodeName, Address: o => o.status.podIP,
      Restarts: o => `${containers(o).reduce((sum, c) => sum + c.restartCount, 0)} ×`.replace(/^0 ×/, ''), Created,
    },
  },
  services: {
    kind: 'Service', api: 'v1', state: () => 'Active',
    columns: {Type: o => o.spec.type, Address: o => o.spec.clusterIP, Ports: o => o.spec.ports?.map(p => p.port).join(', ')},
  },
  ingresses: {
    kind: 'Ingress', title: 'Ingresses', api: 'networking.k8s.io/v1', state: () => 'Active',
    columns: {Hosts: o => o.spec.rules?.map(rule => rule.host ?? '*').join(', '), Created},
  },
  persistentvolumeclaims: {
    kind: 'PersistentVolumeClaim', title: 'Volumes', api: 'v1', state: o => o.status.phase,
    columns: {Size: o => o.status.capacity?.storage, Class: o => o.spec.storageClassName, Created},
  },
};
for (const [plural, kind] of Object.entries(kinds)) Object.assign(kind, {plural, title: kind.title ?? kind.kind + 's'});

// The namespace that is looked at; '' for all.
export const scope = {namespace: ''};

export const stateOf = (kind, object) => object.metadata.deletionTimestamp ? 'Terminating' : kind.state(object) || 'Pending';

// Why a container is not running, or why a pod is not scheduled.
export function whyNotWell(object) {
  const stopped = containers(object).find(({ready, state}) => !ready && state.terminated?.exitCode !== 0);
  const exit = stopped?.state.terminated ?? stopped?.lastState?.terminated;
  return exit ? `Container ${stopped.name} exited with code ${exit.exitCode}` : stopped?.state.waiting?.message ?? condition(object, 'PodScheduled')?.message;
}

// Requests go to the open site, except those for the kinds that are `atHub`.
export const apiRoot = kind => site() && !kind?.atHub ? siteRoot(site()) : '';

export const pathOf = ({api, plural, global, atHub}, namespace) =>
  `${apiRoot({atHub})}/${api === 'v1' ? 'api' : 'apis'}/${api}${namespace && !global ? '/namespaces/' + encodeURIComponent(namespace) : ''}/${plural}`;
export const listOf = (kind, query = {}, namespace = scope.namespace) => watched(pathOf(kind, namespace), query, kind.fromRow);
export const objectNamed = (kind, namespace, name) => watched(pathOf(kind, namespace), {fieldSelector: `metadata.name=${name}`});
export const objectPath = (kind, {namespace, name}, subresource) =>
  [pathOf(kind, namespace), encodeURIComponent(name), subresource].filter(Boolean).join('/');

// Nothing for a kind that has no page.
export function hrefTo({kind, namespace, name}) {
  const row = Object.values(kinds).find(row => row.kind === kind);
  return row && href(row.plural, !row.global && namespace, name);
}

export function review(verb, {api, plural, atHub}, more) {
  const resourceAttributes = {verb, group: api === 'v1' ? '' : api.split('/')[0], resource: plural, ...more};
  return polled(`${apiRoot({atHub})}/apis/authorization.k8s.io/v1/selfsubjectaccessreviews`, {method: 'POST', body: {spec: {resourceAttributes}}});
}

// Undefined until the server has answered.
export function may(verb, kind, more) {
  const {error, value} = review(verb, kind, more);
  return error ? false : value?.status.allowed;
}

// Does this server have the kind, and is it worth offering to this user? Undefined likewise.
export function offered(kind) {
  if (kind.atHub && site()) return false;
  const allowed = !kind.global || may('list', kind);
  if (!kind.api.includes('.')) return allowed;
  const discovery = polled(`${apiRoot(kind)}/apis/${kind.api}`);
  return !discovery.error && discovery.value?.resources.some(({name}) => name === kind.plural) && allowed;
}
