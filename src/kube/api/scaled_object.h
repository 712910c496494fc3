// What the controller of ScaledObjects (control/keda), GitOps and backups agree on.
#pragma once

namespace skerry::api::scaled_object {

// The reason of the condition Ready if the object cannot be carried out. It is KEDA's.
inline constexpr char kCheckFailed[] = "ScaledObjectCheckFailed";

// An annotation that carries status.originalReplicaCount through a restore, which drops the status.
inline constexpr char kOriginalReplicas[] = "skerry.io/original-replica-count";

}  // namespace skerry::api::scaled_object
