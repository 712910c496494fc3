#include "lib/base/machine_choice.h"

#include <algorithm>

namespace skerry {

MachineChoice::Verdict MachineChoice::hear(const std::string& id, const std::string& address,
                                           const std::string& recorded_address, MonoTime now, milliseconds silence) {
  if (id.empty()) return Verdict::kChosen;
  std::erase_if(machines_, [&](const Machine& machine) { return now - machine.last_heard > silence; });
  auto caller = std::ranges::find(machines_, id, &Machine::id);
  if (caller == machines_.end()) caller = machines_.insert(caller, {id, address, now, now});
  caller->address = address;
  caller->last_heard = now;

  const auto recorded = std::ranges::find(machines_, recorded_address, &Machine::address);
  if (recorded == machines_.end()) return caller == machines_.begin() ? Verdict::kChosen : Verdict::kOutranked;
  if (caller == recorded) return Verdict::kChosen;
  if (recorded->last_heard < std::max(caller->first_heard, recorded->first_heard) + silence) return Verdict::kOutranked;
  if (caller->is_duplicate) return Verdict::kDuplicate;
  caller->is_duplicate = true;
  return Verdict::kNewDuplicate;
}

}  // namespace skerry
