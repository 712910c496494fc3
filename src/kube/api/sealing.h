// What a Node says about the sealing of its keys to a TPM.
#pragma once

namespace skerry::api {

// An annotation: "true" if its disk reveals no Secret or key.
inline constexpr char kSealed[] = "skerry.io/sealed";
// An annotation: why the machine is not protected, or may not boot by itself. It is empty if there is no fault.
inline constexpr char kSealingFault[] = "skerry.io/sealing-fault";
// The beginning of the one fault that a user cannot accept.
inline constexpr char kUnusableTpm[] = "its disk key cannot be sealed, so it may be locked after its next boot: ";
// A user's annotation: "true" if the machine need not be sealed.
inline constexpr char kAcceptUnsealed[] = "skerry.io/accept-unsealed";

}  // namespace skerry::api
