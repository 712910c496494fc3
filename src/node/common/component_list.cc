#include "node/common/component_list.h"

#include <cassert>
#include <utility>

#include "lib/base/log.h"

namespace skerry::agent {

void ComponentList::append(Component component) {
  assert(!closed_);
  components_.push_back(std::move(component));
}

void ComponentList::add_stop(const char* name, std::function<void()> stop) { append({name, nullptr, std::move(stop)}); }

Status ComponentList::start() {
  assert(!closed_);
  closed_ = true;
  for (; started_ < components_.size(); ++started_) {
    const Component& component = components_[started_];
    if (!component.start) continue;
    LOG_DEBUG(log_name_, "starting: " << component.name);
    if (Status status = component.start(); !status) {
      stop();
      return status;
    }
  }
  return {};
}

void ComponentList::stop() {
  closed_ = true;
  for (; !components_.empty(); components_.pop_back()) {
    const Component& component = components_.back();
    const bool is_running = !component.start || components_.size() <= started_;
    if (!is_running || !component.stop) continue;
    LOG_DEBUG(log_name_, "stopping: " << component.name);
    component.stop();
  }
}

}  // namespace skerry::agent
