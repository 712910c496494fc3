// What Kubernetes' certificates say in fields of its own.
#pragma once

namespace skerry {

// In the subject: the uid of the user, which tells apart those who have had one name after the other.
inline constexpr const char* kUserUidField = "1.3.6.1.4.1.57683.2";

}  // namespace skerry
