// How a person shows a node on its own machine that he has the key of a client certificate. There is no TLS on that
// socket, and a handshake would prove nothing to the server weeks later: he signs.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::kubeconfig {

// With each request: "<Unix seconds> <signature of them> <certificate>", the last two in base64.
inline constexpr const char* kPersonHeader = "X-Skerry-Person";
// A node that is about to take a change answers 428 and names its digest; the request comes again with the signature.
inline constexpr const char *kSignHeader = "X-Skerry-Sign", *kSignatureHeader = "X-Skerry-Signature";

// Stands before what is signed, so that a signature is good for nothing else.
inline constexpr std::string_view kToAsk = "skerry on-site request\n", kToChange = "skerry on-site change\n";

// In base64. Keys of RSA, ECDSA and Ed25519.
Result<std::string> sign(const std::string& key_pem, std::string_view purpose, std::string_view text);
bool is_signed(const std::string& cert_pem, std::string_view purpose, std::string_view text,
               std::string_view signature);

}  // namespace skerry::kubeconfig
