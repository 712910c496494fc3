#include "kube/auth/token_source.h"

#include "kube/auth/certificates.h"
#include "kube/auth/tokens.h"
#include "lib/base/user_text.h"

namespace skerry::auth {

Result<std::string> read_token(const TokenSource& source) {
  if (!source.text.empty() || source.file.empty()) return std::string(token_text(source.text));
  return in_file(source.file, decode_user_secret(TRY(read_secret_file(source.file))));
}

}  // namespace skerry::auth
