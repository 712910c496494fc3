// NodeKey: the key with which this machine is enrolled (kube/auth/key_proof.h). It is made here and never sent.
//
// Its file has it in the clear, or sealed by the machine's TPM. It is needed to get certificates and for nothing else,
// so pods start whatever has become of it.
#pragma once

#include <string>

#include "lib/base/random.h"
#include "lib/base/result.h"

namespace skerry::identity {

struct NodeKey {
  std::string secret;
  bool sealed = false;
  // Why the key of the file is not to be had: a TPM that is missing or was cleared, a damaged file. Then this is a
  // second one, kept beside it, as the first may come back.
  std::string trouble;

  // Makes it if there is none, and seals it if it is not and can be. `tpm`: a device, which need not exist.
  static Result<NodeKey> open(const std::string& file, const std::string& tpm, Random& random);
  // The server has enrolled the second one: it takes the place of the first, which is kept as `file`.old.
  static Status promote_second(const std::string& file);
};

}  // namespace skerry::identity
