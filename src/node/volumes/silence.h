// Whoever touches a file system whose server is silent waits until it is back, and a pod's pass must not.
#pragma once

#include <string>

namespace skerry::agent {

// False if a file system of the network, or of a program, is mounted at `path` and gives no answer. The first to ask
// waits two seconds for it; while that question is open nobody else waits or asks. An error is an answer.
bool mount_answers(const std::string& path);

}  // namespace skerry::agent
