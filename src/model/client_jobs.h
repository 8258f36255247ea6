// What the daemon and the confined clients that it runs agree on.
#pragma once

namespace panal {

// In a job's private directory. It has the rights of the job's user.
constexpr const char* kJobSocketName = "api.sock";

}  // namespace panal
