// The signatures of commits and tags (gitformat-signature(5)): SSH's and OpenPGP's. No clock is asked.
#pragma once

#include <vector>

#include "delivery/source/source.h"

namespace skerry::source {

struct SignedText {
  std::string payload{};
  std::string signature{};  // armoured; empty: none
};
SignedText signed_commit(std::string_view commit, std::string_view header);
SignedText signed_tag(std::string_view tag);

// The fingerprint of the one of `keys` that made it. An error's message goes on a sentence: "is not signed".
Result<std::string> verify_signature(const SignedText& text, const Secret& keys);

// An error with the code kSignatureRefused.
Error signature_refusal(std::string message);
// Like verify_signature, but an error is a refusal that begins with `what`.
Result<std::string> signer_of(const std::string& what, const SignedText& text, const Secret& keys);

// Like verify_signature, for a file that `ssh-keygen -Y sign -n file` has signed.
Result<std::string> verify_file(const SignedText& text, std::string_view key_lines);

// Verifies a fetched revision again without its repository. `objects` are Fetched::objects.
Status verify_stored(const Origin& origin, const std::string& revision, tree::Store& store, const tree::Tree& objects);

// Like verify_signature, for signatures and OpenPGP keys without their armour.
Result<std::string> verify_ssh(std::string_view payload, std::string_view signature, std::string_view key_lines,
                               std::string_view meant_for = "git");
Result<std::string> verify_openpgp(std::string_view payload, std::string_view signature, std::string_view keyring);

}  // namespace skerry::source
