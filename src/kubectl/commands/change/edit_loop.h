// The editor loop that `edit`, `apply edit-last-applied` and `create --edit` share: objects in a text editor, again and
// again until every one of them is taken or the user gives up.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "kubectl/commands/select.h"
#include "kubectl/commands/session.h"
#include "lib/base/result.h"

namespace skerry::kubectl {

inline constexpr std::string_view kEditHead =
    "# Change the object, save the file and close the editor. To cancel, save an empty file.\n"
    "# Comments are dropped. If the change is refused, the file opens again with the reason here.\n#\n";
inline constexpr std::string_view kEditLastAppliedHead =
    "# Change the record of the last apply, save the file and close the editor.\n"
    "# To cancel, save an empty file. Comments are dropped.\n#\n";

struct EditLoop {
  std::string_view head = kEditHead;  // of YAML; JSON has none
  // Sends `edited`, which came of `before` (the same uid) and differs. With `ask_again` an Invalid of the
  // server opens the editor again and its other errors are told; without, and those that are not the server's, end the
  // loop with the text kept in a file.
  std::function<Status(const Item& before, const Item& edited)> save{};
  bool ask_again = false;
  // What is said of an object that was left as it is, beside one that was not.
  std::function<Status(const Item& before)> skipped{};
};

// Opens all `items` in one editor (a List where there are several). The exit code.
Result<int> edit_loop(Session& session, const std::vector<Item>& items, const EditLoop& loop);

// The file's text without what does not count: the parsed content, or, where that does not parse, the lines that are no
// comments.
std::string without_comments(std::string_view text);

}  // namespace skerry::kubectl
