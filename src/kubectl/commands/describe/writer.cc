#include "kubectl/commands/describe/writer.h"

#include "lib/base/terminal_text.h"

namespace skerry::kubectl {

void Writer::write(int level, std::string text) {
  std::string safe(static_cast<size_t>(2 * (level + extra_)), ' ');
  safe += escape_for_terminal(text);  // before the columns are measured
  if (aligned_) tabs_.write(safe);
  else text_ += safe;
}

std::string Writer::take() {
  end_columns();
  return std::move(text_);
}

}  // namespace skerry::kubectl
