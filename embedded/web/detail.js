// One object: what all kinds have, and a part of its own for some.
import {actions} from './actions.js';
import {h} from './dom.js';
import {commitTable, fleetParts} from './fleet.js';
import {ago, revision, yaml} from './format.js';
import {containers, hrefTo, kinds, listOf, objectNamed, stateOf} from './kinds.js';
import {entries, eventTable, events, objectTable} from './lists.js';
import {logsCard} from './logs.js';
import {href, param} from './route.js';
import {siteSummary} from './site.js';
import {treeCard} from './tree.js';
import {usageCard} from './usage.js';
import {badge, bar, card, empty, facts, heading, labelLinks, lazy, maybeLink, named, pairs, table, waiting} from './widgets.js';

const reference = object => named(hrefTo(object), object.name, [object.kind, object.namespace].filter(Boolean).join(' · '));

function podsCard(query, namespace) {
  const feed = listOf(kinds.pods, query, namespace);
  return card('Pods', waiting(feed) || objectTable(kinds.pods, entries(kinds.pods, feed)));
}

function selectedPods({metadata, spec: {selector}}) {
  if (!selector) return null;
  const term = ({key, operator, values}) => ({Exists: key, DoesNotExist: '!' + key})[operator] ?? `${key} ${operator.toLowerCase()} (${values})`;
  const {matchLabels, matchExpressions = [], ...plain} = selector;
  return podsCard({labelSelector: [...pairs(matchLabels ?? plain), ...matchExpressions.map(term)].join()}, metadata.namespace);
}

function containerRow({name, image, ready, state, lastState}) {
  const stopped = state.waiting ?? state.terminated, ended = state.terminated ?? lastState?.terminated;
  return [named('', name, image), badge(stopped?.reason ?? (ready ? 'Running' : 'Unready')), stopped?.message,
    ended && `${ended.reason}, code ${ended.exitCode}, ${ago(ended.finishedAt)}`];
}

const difference = ({change, fields = [], ...object}) => h('.difference', h('header', reference(object), badge(change)),
  fields.map(({path, live, wanted}) => h('pre', h('', path),
    h('del.bad', h('small', 'here'), live ?? '(not set)'), h('ins.good', h('small', 'git'), wanted ?? '(not set)'))));

const differencesCard = ({status: {differences = [], phase} = {}}) => card('What differs from git', differences.map(difference),
  !differences.length && empty(phase === 'Synced' ? 'Nothing: the cluster is as the source says.' : 'No differences are known.'));

function stepName(step) {
  if ('setWeight' in step) return `${step.setWeight} %`;
  if (step.pause) return step.pause.duration ? `Wait ${step.pause.duration}` : 'Wait to be promoted';
  return Object.keys(step).join();
}

function stepsCard({spec, status = {}}) {
  const steps = spec.strategy?.canary?.steps ?? [], at = status.currentStepIndex ?? 0, {updatedReplicas = 0, replicas = 0} = status;
  return card([spec.strategy?.blueGreen ? 'Blue-green' : 'Canary', h('small', `${updatedReplicas} of ${replicas} pods are new`)],
    bar([['busy', updatedReplicas], ['rest', replicas - updatedReplicas]]),
    h('ol.steps', steps.map((step, i) =>
      h('li', {'aria-current': i === at && 'step'}, badge(stepName(step), status.abort || i > at ? 'idle' : i < at ? 'good' : 'busy')))));
}

const PARTS = {
  fleets: fleetParts,
  sources: ({status}) => status?.history && card('Commits', commitTable(status.history)),
  nodes: node => [usageCard(node), podsCard({fieldSelector: `spec.nodeName=${node.metadata.name}`})],
  pods: pod => [card('Containers', table(['Name', 'State', 'Message', 'Last end'], containers(pod).map(containerRow))),
    pod.status.phase === 'Running' && usageCard(pod)],
  rollouts: rollout => [stepsCard(rollout), selectedPods(rollout)],
  applications: application => [treeCard(application), differencesCard(application)],
  persistentvolumeclaims: () => null,
};

function summary(kind, object, feed) {
  const {metadata: {namespace, labels, ownerReferences: [owner] = []}, spec, status = {}} = object;
  const link = (kind, name) => name && maybeLink(hrefTo({kind, namespace, name}), name);
  return [
    card('', facts({
      ...Object.fromEntries(Object.entries(kind.columns).map(([name, cell]) => [name, cell(object)])),
      Node: link('Node', spec.nodeName), Source: namespace && link('Source', spec.source), Path: spec.path,
      System: status.nodeInfo?.osImage, Kernel: status.nodeInfo?.kernelVersion, 'Signed by': status.signer,
      Skerry: status.version, 'Belongs to': link(owner?.kind, owner?.name),
    }), labelLinks(href(kind.plural), labels)),
    (PARTS[kind.plural] ?? selectedPods)(object, feed),
    status.conditions && card('Conditions', table(['Type', 'Status', 'Why', 'Since'], status.conditions.map(c =>
      [named('', c.type), c.status, revision(c.message) || c.reason, h('time', ago(c.lastTransitionTime))]))),
  ];
}

export function detailView(kind, namespace, name, hasRecorder) {
  const feed = objectNamed(kind, namespace, name), [object] = feed.items;
  const tabs = {
    Summary: () => kind === kinds.sites ? siteSummary(object, feed) : summary(kind, object, feed),
    ...(kind === kinds.pods && {Logs: () => logsCard(object), Terminal: () => lazy('./terminal.js', module => module.terminalCard(object))}),
    Events: () => card('', eventTable(events(`involvedObject.kind=${kind.kind},involvedObject.name=${name}`, namespace, kind.atHub))),
    ...(hasRecorder && {History: () => lazy('./timeline.js', module => module.historyCard(kind, namespace, name))}),
    YAML: () => card('', h('pre.source', {tabindex: 0}, yaml(object))),
  };
  const chosen = Object.hasOwn(tabs, param('tab')) ? param('tab') : 'Summary';
  return [
    h('.crumbs', h('a', {href: href(kind.plural)}, kind.title), namespace && ` / ${namespace}`),
    heading(name, object && [badge(stateOf(kind, object)), actions(kind, object)]),
    h('nav.tabs', Object.keys(tabs).map(tab => h('a', {href: `${href(kind.plural, namespace, name)}?tab=${tab}`, 'aria-current': tab === chosen}, tab))),
    object || chosen === 'History' ? tabs[chosen]() : waiting(feed) || empty(`There is no such ${kind.kind}.`),
  ];
}
