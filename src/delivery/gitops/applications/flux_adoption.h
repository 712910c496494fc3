// How the first run of an Application continues what Flux's controllers have applied (../flux/handover.h).
#pragma once

#include <string>

#include "delivery/gitops/applications/release.h"

namespace skerry::render {
struct Recipe;
}

namespace skerry::gitops {

class Account;
struct Record;

// On a Kustomization or HelmRelease that was handed over, and on its Application. Its value is adoption_mark(), or
// kPendingAdoptionMark if Flux had not reconciled the newest spec.
inline constexpr char kAdoptedFromFlux[] = "skerry.io/adopted";
inline constexpr char kPendingAdoptionMark[] = "pending";
// A digest of the settings that change a release's objects and that Helm does not record.
std::string adoption_mark(const Json& definition);

// Whether this Application was handed over, Flux applied the object for its definition, and no Application has written
// it since.
bool was_applied_by_flux(const Json& live, const Json& application);

// Below, `definition` has the annotation, and `helm_record` is the last one that Flux wrote, or null.

// If Flux has applied this release already, makes it one that runs no hooks. A chart's objects become those of
// `helm_record`, because a new rendering would have other random values, times and revision numbers.
// Whoever can edit Secrets in the storage namespace can edit that record. So except for the data of those Secrets, it
// only chooses between the values of the chart and those of the live object. `revision` is that of the Source.
Status continue_flux_release(Release& release, Account& account, const Json& definition, const Json& helm_record,
                             const render::Recipe& recipe, const std::string& revision);
inline bool continues_flux_release(const Release& release) { return release.provenance.contains("adopted"); }

// Enters the objects that Flux would prune because `release` lacks them.
Status add_flux_leftovers(Record& record, Account& account, const Release& release, const Json& definition,
                          const Json& helm_record);

}  // namespace skerry::gitops
