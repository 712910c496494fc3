// The settings of the issuers of certificates.
#pragma once

#include "app/server/add_on_table.h"
#include "net/certificates/settings.h"

namespace skerry::app {

Result<issuer::Settings> issuer_settings(const Options& options);  // reads issuers-file
AddOnRow issuer_row(const Options& options);

}  // namespace skerry::app
