// What a hub knows about the commits of the fleet's repository.
import {kinds, listOf, objectNamed} from './kinds.js';

const SHORT_HASH = 12;
const hashOf = revision => revision.slice(revision.lastIndexOf(':') + 1).slice(0, SHORT_HASH);

// Returns {message, author, time} if the revision is one of the last that the Fleet's Source has fetched.
export function commitOf(revision) {
  const [fleet] = listOf(kinds.fleets).items;
  if (!fleet || !revision) return undefined;
  const [source] = objectNamed({...kinds.sources, atHub: true}, 'kube-system', fleet.spec.source ?? 'gitops').items;
  return source?.status?.history?.find(commit => hashOf(commit.revision) === hashOf(revision));
}
