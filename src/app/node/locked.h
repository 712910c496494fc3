// A machine whose TPM does not release its disk key waits for the TPM, its hub or `skerry secrets-encrypt unlock`.
#pragma once

#include <optional>

#include "kube/layout/layout.h"
#include "ops/disk_key/key_store.h"
#include "ops/enrollment/applicant.h"

namespace skerry::app {

void wait_until_unlocked(const Layout& layout, const disk_key::KeyStore& store,
                         const std::optional<enrollment::Applicant::Settings>& hub);

}  // namespace skerry::app
