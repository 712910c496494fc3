// Certificates: authorities, what they issue, and who a peer says it is. ECDSA P-256, SHA-256, X.509 v3, PEM.
//
// Pure OpenSSL and files; thread-safe because nothing here changes after it is made.
//
// All are valid since 1970, and authorities for ever: the clock of whoever makes one, or looks at one, may be wrong. A
// machine without a battery begins in 1970, and gets its time over connections that it has to trust before.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::auth {

struct KeyPair {
  std::string cert_pem;  // leaf first, then its authority
  std::string key_pem;   // PKCS#8
};

// subjectAltName.
struct AlternativeNames {
  std::vector<std::string> dns, ips, emails, uris;  // ips: textual IPv4 or IPv6
  bool empty() const { return dns.empty() && ips.empty() && emails.empty() && uris.empty(); }
};

struct CertificateSpec {
  std::string common_name;
  std::vector<std::string> organizations;
  std::string uid;  // which of those who have ever had this name; empty: not said
  std::vector<std::string> dns_names;
  std::vector<std::string> ips;  // textual IPv4 or IPv6
  bool server = false;           // extended key usage
  bool client = false;
};

inline constexpr std::chrono::days kValidity{365};  // what an authority issues ends after it

// Certificates with less than this left are issued anew, as k3s does.
inline constexpr std::chrono::days kRenewBefore{90};

// What a certificate says.
struct CertificateInfo {
  std::string common_name;
  std::vector<std::string> organizations;
  std::string uid;
  std::vector<std::string> dns_names;
  std::vector<std::string> ips;
  bool server = false, client = false, ca = false;
  WallTime not_before, not_after;

  // Is it time for another? Older versions' are not valid yet where the clock was set back.
  bool is_due(WallTime now) const { return not_before > now || not_after - now < kRenewBefore; }
};
// PEM (first certificate) or DER. BadRequest otherwise.
Result<CertificateInfo> parse_certificate(std::string_view pem_or_der);

struct SigningRequest;  // signing_request.h
// What an authority puts into a certificate that somebody else asked for, beside the names and the key in the request.
struct Grant {
  bool digital_signature = false, key_encipherment = false, server = false, client = false;
  std::string uid;  // as CertificateSpec::uid; never taken from the request
  WallTime not_before, not_after;
};

// A certificate authority: its own certificate and key.
class Authority {
 public:
  static Result<Authority> create(const std::string& common_name);
  // From `path`.crt and `path`.key, made (and written) where neither exists.
  static Result<Authority> load_or_create(const std::string& path, const std::string& common_name);
  static Result<Authority> from_pem(KeyPair pair);

  Result<KeyPair> issue(const CertificateSpec& spec, WallTime now) const;
  // `path`.crt and `path`.key if they are there, say what `spec` says, are signed by this authority and are not
  // due; otherwise issued and written.
  Result<KeyPair> load_or_issue(const std::string& path, const CertificateSpec& spec, WallTime now) const;
  // For a key that stays with who asks. One certificate, PEM. Whether he may have it, the caller has asked.
  Result<std::string> sign(const SigningRequest& request, const Grant& grant) const;
  const std::string& cert_pem() const { return pair_.cert_pem; }
  bool signed_this(std::string_view cert_pem) const;

 private:
  explicit Authority(KeyPair pair) : pair_(std::move(pair)) {}
  KeyPair pair_;
};

// Is the first certificate signed by the second (time is not looked at)?
bool signed_by(std::string_view cert_pem, std::string_view authority_pem);
// False also if either cannot be read, or the key is encrypted.
bool key_matches(std::string_view cert_pem, std::string_view key_pem);

// A fresh P-256 key as PKCS#8 PEM.
Result<std::string> make_private_key();
// Reads `path`, or makes a key and writes it there, mode 0600.
Result<std::string> load_or_create_private_key(const std::string& path);

// SHA-256 of the bytes, hexadecimal: of /cacerts this is the hash inside join tokens.
std::string sha256_hex(std::string_view bytes);

// Replaces a file atomically (temporary file, fsync, rename, fsync of the folder). Not `durable`: without the fsyncs,
// for what is made again where a power cut has eaten it.
Status write_secret_file(const std::string& path, std::string_view content, int mode = 0600, bool durable = true);
// At most 1 MiB; NotFound if absent.
Result<std::string> read_secret_file(const std::string& path);

}  // namespace skerry::auth
