// Keys and signatures of version 4 (RFC 9580), by RSA, ECDSA on NIST's curves and Ed25519.
#include <algorithm>

#include "delivery/source/public_key.h"
#include "delivery/source/signatures.h"
#include "delivery/source/wire.h"
#include "lib/base/strings.h"

namespace skerry::source {

namespace {

enum PgpTag { kPgpSignature = 2, kPgpKey = 6, kPgpUser = 13, kPgpSubkey = 14 };
enum PgpAlgorithm { kPgpRsa = 1, kPgpRsaToSign = 3, kPgpEcdsa = 19, kPgpEddsa = 22 };
enum PgpPurpose {
  kOfDocument = 0,
  kOfUserFirst = 0x10,
  kOfUserLast = 0x13,
  kBindsSubkey = 0x18,
  kRevokesKey = 0x20,
  kRevokesSubkey = 0x28
};
enum PgpField { kCreated = 2, kKeyLifetime = 9, kIssuerId = 16, kKeyFlags = 27, kIssuerFingerprint = 33 };

struct PgpPacket {
  uint32_t tag = 0;
  std::string_view body{};
};

std::string_view pgp_sized(Wire& wire) {
  const uint32_t first = wire.byte();
  return wire.take(first < 192 ? first : first < 255 ? ((first - 192) << 8) + wire.byte() + 192 : wire.number(4));
}

std::string_view pgp_number(Wire& wire) { return wire.take((wire.number(2) + 7) / 8); }

PgpPacket next_pgp_packet(Wire& wire) {
  const uint32_t first = wire.byte();
  if (first & 0x40) return {first & 0x3f, pgp_sized(wire)};
  return {first >> 2 & 15, wire.sized(size_t{1} << (first & 3))};
}

struct PgpSignature {
  explicit PgpSignature(std::string_view body) {
    Wire wire(body);
    const uint32_t version = wire.byte();
    purpose = wire.byte();
    algorithm = wire.byte();
    hash = wire.byte();
    read_fields(Wire(wire.sized(2)), true);
    covered = body.substr(0, body.size() - wire.rest().size());
    read_fields(Wire(wire.sized(2)), false);
    wire.take(2);
    numbers = wire.rest();
    well_formed = version == 4 && wire.ok();
  }

  void read_fields(Wire fields, bool are_covered) {
    while (fields.more()) {
      Wire field(pgp_sized(fields));
      const uint32_t first = field.byte(), type = first & 0x7f;
      if ((type == kIssuerId || type == kIssuerFingerprint) && field.rest().size() >= 8)
        issuer = field.rest().substr(field.rest().size() - 8);
      else if (!are_covered) continue;
      else if (type == kCreated) created = field.number(4);
      else if (type == kKeyLifetime) key_lifetime = field.number(4);
      else if (type == kKeyFlags) key_may_sign = field.byte() & 2;
      else if (first & 0x80) has_unknown_demands = true;
    }
  }

  const EVP_MD* hash_function() const {
    switch (hash) {
      case 2:
        return purpose == kOfDocument ? nullptr : EVP_sha1();  // old keys have signed themselves so
      case 8:
        return EVP_sha256();
      case 9:
        return EVP_sha384();
      case 10:
        return EVP_sha512();
      case 11:
        return EVP_sha224();
      default:
        return nullptr;
    }
  }

  uint32_t purpose = 0, algorithm = 0, hash = 0, created = 0, key_lifetime = 0;
  bool well_formed = false, key_may_sign = true, has_unknown_demands = false;
  std::string_view covered, issuer, numbers;
};

struct PgpKey {
  std::string framed() const { return "\x99" + wire_sized(body, 2); }
  std::string fingerprint() const { return Hash(EVP_sha1()).add(framed()).finish(); }
  bool is_issuer_of(const PgpSignature& signature) const { return fingerprint().substr(12) == signature.issuer; }

  bool has_made(const PgpSignature& signature, std::string message) const {
    Wire key(body), numbers(signature.numbers);
    const EVP_MD* hash = signature.hash_function();
    if (!signature.well_formed || !hash || !key.take(5).starts_with('\4') || key.byte() != signature.algorithm)
      return false;
    message.append(signature.covered).append("\x04\xff").append(wire_number(signature.covered.size(), 4));
    const std::string_view r = pgp_number(numbers), s = pgp_number(numbers);
    if (signature.algorithm == kPgpRsa || signature.algorithm == kPgpRsaToSign) {
      const std::string_view modulus = pgp_number(key), exponent = pgp_number(key);
      return PublicKey::rsa(modulus, exponent).verifies(hash, message, r);
    }
    const std::string oid = hex_encode(key.sized(1));
    const std::string_view point = pgp_number(key);
    if (signature.algorithm == kPgpEddsa && oid == "2b06010401da470f01" && !point.empty())
      return PublicKey::ed25519(point.substr(1))
          .verifies(nullptr, Hash(hash).add(message).finish(), padded_number(r, 32) + padded_number(s, 32));
    const char* curve = oid == "2a8648ce3d030107" ? "P-256"
                        : oid == "2b81040022"     ? "P-384"
                        : oid == "2b81040023"     ? "P-521"
                                                  : nullptr;
    return signature.algorithm == kPgpEcdsa && curve && PublicKey::ecdsa(curve, point).verifies(hash, message, r, s);
  }

  bool had_expired(uint32_t time) const {
    Wire key(body);
    key.byte();
    return terms->key_lifetime != 0 && time > uint64_t{key.number(4)} + terms->key_lifetime;
  }

  std::string_view body{};
  std::optional<PgpSignature> terms{};  // the newest that the primary key has said of it
  bool revoked = false;
};

// Notes what the primary key says of itself and of `key` (which may be the same object), wherever in the keyring.
void read_terms(Wire keyring, PgpKey& primary, PgpKey& key) {
  for (PgpPacket about; keyring.more();) {
    const PgpPacket packet = next_pgp_packet(keyring);
    if (packet.tag != kPgpSignature) {
      about = packet;
      continue;
    }
    const PgpSignature said(packet.body);
    const bool of_user = about.tag == kPgpUser && said.purpose >= kOfUserFirst && said.purpose <= kOfUserLast;
    const bool of_subkey = about.body == key.body && (said.purpose == kBindsSubkey || said.purpose == kRevokesSubkey);
    if (!(of_user || of_subkey || said.purpose == kRevokesKey) || !primary.is_issuer_of(said)) continue;
    if (!primary.has_made(said, primary.framed() + (of_user     ? "\xb4" + wire_sized(about.body)
                                                    : of_subkey ? key.framed()
                                                                : "")))
      continue;
    PgpKey& subject = of_subkey ? key : primary;
    if (said.purpose == kRevokesKey || said.purpose == kRevokesSubkey) subject.revoked = true;
    else if (!subject.terms || said.created >= subject.terms->created) subject.terms = said;
  }
}

std::string upper_hex(std::string_view bytes) {
  std::string text = hex_encode(bytes);
  for (char& c : text) c = static_cast<char>(std::toupper(c));
  return text;
}

}  // namespace

Result<std::string> verify_openpgp(std::string_view payload, std::string_view bytes, std::string_view keyring) {
  Wire wire(bytes);
  const PgpPacket first = next_pgp_packet(wire);
  const PgpSignature signature(first.body);
  if (first.tag != kPgpSignature || !signature.well_formed || signature.purpose != kOfDocument ||
      signature.has_unknown_demands)
    return Error(Reason::kForbidden, "has an OpenPGP signature of a form that is not supported");
  const auto refused = [&](const char* why) {
    return Error(Reason::kForbidden, "is signed by " + upper_hex(signature.issuer) + ", which " + why);
  };
  PgpKey primary, subkey;
  for (Wire keys(keyring); keys.more();) {
    const PgpPacket packet = next_pgp_packet(keys);
    if (packet.tag != kPgpKey && packet.tag != kPgpSubkey) continue;
    PgpKey& key = packet.tag == kPgpKey ? primary : subkey;
    key = {packet.body};
    if (!key.is_issuer_of(signature)) continue;
    if (!key.has_made(signature, std::string(payload)))
      return Error(Reason::kForbidden, "has a signature that is wrong or too weak");
    read_terms(Wire(keyring), primary, key);
    if (primary.revoked || key.revoked) return refused("is revoked");
    if (!primary.terms || !key.terms || !key.terms->key_may_sign) return refused("is not certified for signing");
    if (primary.had_expired(signature.created) || key.had_expired(signature.created)) return refused("had expired");
    return upper_hex(primary.fingerprint());
  }
  return refused("is not among the trusted keys");
}

}  // namespace skerry::source
