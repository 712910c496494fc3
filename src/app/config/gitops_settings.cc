#include "app/config/gitops_settings.h"

namespace skerry::app {

gitops::RepositorySettings repository_settings(const Options& options) {
  return {.url = options.text("gitops"),
          .ref = options.text("gitops-ref"),
          .path = options.text("gitops-path"),
          .interval = options.text("gitops-interval"),
          .token_file = options.text("gitops-token-file"),
          .ssh_key_file = options.text("gitops-ssh-key-file"),
          .known_hosts_file = options.text("gitops-known-hosts-file"),
          .ca_file = options.text("gitops-ca-file"),
          .signers_file = options.text("gitops-signers-file"),
          .age_key_file = options.text("gitops-age-key-file")};
}

}  // namespace skerry::app
