#include "delivery/source/signatures.h"

#include "delivery/source/job.h"
#include "delivery/source/public_key.h"
#include "delivery/source/ssh_names.h"
#include "delivery/source/wire.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/crypto/sha256.h"

namespace skerry::source {

namespace {

// The bytes of all blocks with that label.
std::string without_armour(std::string_view text, const std::string& label) {
  const std::string begin = "-----BEGIN " + label + "-----";
  std::string bytes, block;
  for (bool inside = false; !text.empty();) {
    const std::string_view line = trim(take_until(text, '\n'));
    const bool is_checksum = line.size() == 5 && line[0] == '=';
    if (line.starts_with("-----")) {
      bytes += base64_decode(std::exchange(block, "")).value_or("");
      inside = line == begin;
    } else if (inside && !is_checksum && line.find(':') == line.npos) {
      block += line;
    }
  }
  return bytes;
}

// In a .pub file or an allowed_signers file. A line with options that would narrow the trust does not count.
bool lists_ssh_key(std::string_view lines, std::string_view key) {
  const std::string encoded = base64_encode(key);
  while (!lines.empty()) {
    const auto words = words_of(take_until(lines, '\n'));
    for (size_t at = 1; at < words.size() && at <= 3; ++at) {
      if (words[at] != encoded || words[at - 1] != Wire(key).sized() || words[0].starts_with('@')) continue;
      if (at < 3 || words[1] == "namespaces=\"git\"") return true;
    }
  }
  return false;
}

// RFC 8332, 5656, 8709, and OpenSSH's PROTOCOL.u2f for keys in hardware.
bool ssh_key_verifies(Wire key, Wire signature, std::string message) {
  const std::string_view kind = key.sized(), algorithm = signature.sized(), value = signature.sized();
  if (kind == "ssh-rsa") {
    const std::string_view exponent = key.sized(), modulus = key.sized();
    const EVP_MD* hash = algorithm == "rsa-sha2-512"   ? EVP_sha512()
                         : algorithm == "rsa-sha2-256" ? EVP_sha256()
                                                       : nullptr;
    return hash && PublicKey::rsa(modulus, exponent).verifies(hash, message, value);
  }
  const bool edwards = kind == "ssh-ed25519" || kind == "sk-ssh-ed25519@openssh.com";
  const std::string_view curve = edwards ? "" : key.sized(), point = key.sized();
  if (kind.starts_with("sk-")) message = crypt::sha256(key.sized()).append(signature.take(5)) + crypt::sha256(message);
  if (algorithm != kind) return false;
  if (edwards) return PublicKey::ed25519(point).verifies(nullptr, message, value);
  Wire numbers(value);
  const std::string_view r = numbers.sized(), s = numbers.sized();
  if (curve == "nistp256") return PublicKey::ecdsa("P-256", point).verifies(EVP_sha256(), message, r, s);
  if (curve == "nistp384") return PublicKey::ecdsa("P-384", point).verifies(EVP_sha384(), message, r, s);
  return curve == "nistp521" && PublicKey::ecdsa("P-521", point).verifies(EVP_sha512(), message, r, s);
}

}  // namespace

SignedText signed_commit(std::string_view commit, std::string_view header) {
  SignedText text;
  for (bool in_signature = false; !commit.empty() && commit[0] != '\n';) {
    const std::string_view line = take_until(commit, '\n');
    std::string_view value = line;
    if (const std::string_view name = take_until(value, ' '); !name.empty()) in_signature = name == header;
    (in_signature ? text.signature.append(value) : text.payload.append(line)).push_back('\n');
  }
  text.payload += commit;
  return text;
}

SignedText signed_tag(std::string_view tag) {
  const size_t at = tag.rfind("\n-----BEGIN ");
  if (at == tag.npos) return {std::string(tag)};
  return {std::string(tag.substr(0, at + 1)), std::string(tag.substr(at + 1))};
}

// OpenSSH's PROTOCOL.sshsig.
Result<std::string> verify_ssh(std::string_view payload, std::string_view bytes, std::string_view key_lines,
                               std::string_view meant_for) {
  Wire wire(bytes);
  const bool known_form = wire.take(6) == "SSHSIG" && wire.number(4) == 1;
  const std::string_view key = wire.sized(), purpose = wire.sized(), reserved = wire.sized(), hash = wire.sized(),
                         signature = wire.sized();
  if (!known_form || !wire.ok() || purpose != meant_for || (hash != "sha512" && hash != "sha256"))
    return Error(Reason::kForbidden, "has a signature that is malformed or not meant for " + std::string(meant_for));
  if (!lists_ssh_key(key_lines, key))
    return Error(Reason::kForbidden, "is signed by " + ssh_fingerprint(key) + ", which is not among the trusted keys");
  const std::string digest = Hash(hash == "sha512" ? EVP_sha512() : EVP_sha256()).add(payload).finish();
  if (!ssh_key_verifies(Wire(key), Wire(signature),
                        "SSHSIG" + wire_sized(purpose) + wire_sized(reserved) + wire_sized(hash) + wire_sized(digest)))
    return Error(Reason::kForbidden, "has a signature that is wrong or too weak");
  return ssh_fingerprint(key);
}

Result<std::string> verify_file(const SignedText& text, std::string_view key_lines) {
  return verify_ssh(text.payload, without_armour(text.signature, "SSH SIGNATURE"), key_lines, "file");
}

Result<std::string> verify_signature(const SignedText& text, const Secret& keys) {
  if (text.signature.empty()) return Error(Reason::kForbidden, "is not signed");
  std::string all;
  for (const auto& key : keys) all += decode_user_bytes(key.second).value_or(key.second) + "\n";
  if (const std::string bytes = without_armour(text.signature, "SSH SIGNATURE"); !bytes.empty())
    return verify_ssh(text.payload, bytes, all);
  if (const std::string bytes = without_armour(text.signature, "PGP SIGNATURE"); !bytes.empty())
    return verify_openpgp(text.payload, bytes, without_armour(all, "PGP PUBLIC KEY BLOCK"));
  return Error(Reason::kForbidden, "has a signature that is neither SSH's nor OpenPGP's");
}

Error signature_refusal(std::string message) {
  Error error(Reason::kForbidden, std::move(message));
  error.code = kSignatureRefused;
  return error;
}

Result<std::string> signer_of(const std::string& what, const SignedText& text, const Secret& keys) {
  auto signer = verify_signature(text, keys);
  if (!signer) return signature_refusal(what + " " + signer.error().message);
  return signer;
}

Status verify_stored(const Origin& origin, const std::string& revision, tree::Store& store, const tree::Tree& objects) {
  if (!objects.has(revision.substr(revision.rfind(':') + 1) + ".commit"))
    return Error(Reason::kForbidden, revision + " has to be fetched again to be verified");
  for (const bool is_tag : {true, false}) {
    if (!(is_tag ? origin.verify_tag : origin.verify_commit)) continue;
    const std::string type = is_tag ? "tag" : "commit";
    const auto& files = objects.files();
    const auto file =
        std::ranges::find_if(files, [&](const tree::File& one) { return one.path.ends_with("." + type); });
    if (file == files.end()) return Error(Reason::kForbidden, "no signed " + type + " has been fetched");
    const std::string id = file->path.substr(0, file->path.find('.')), object = TRY(store.get(file->digest));
    const SignedText text =
        is_tag ? signed_tag(object) : signed_commit(object, id.size() == 40 ? "gpgsig" : "gpgsig-sha256");
    TRY(signer_of("the " + type + " " + id, text, origin.keys));
  }
  return {};
}

}  // namespace skerry::source
