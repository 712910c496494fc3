// What a rollback of the site could destroy, as the first server sees it while Skerry runs.
#pragma once

#include <string>
#include <vector>

#include "ops/migrate/record.h"

namespace skerry::migrate {

struct RollbackSurvey {
  std::vector<std::string> other_nodes{};  // whose pods must stop first
  std::vector<std::string> risks{};        // clauses about what no waiting resolves
  std::vector<std::string> outages{};      // clauses about hosts that may not follow
};
RollbackSurvey survey_rollback(const Record& record);

}  // namespace skerry::migrate
