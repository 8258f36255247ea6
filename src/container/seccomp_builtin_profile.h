// Panal's default seccomp profile. test/e2e/security/test_seccomp_profile.py compares it with Docker's.
#pragma once
#include <string>

namespace panal {

// The profile in Docker's JSON format, for seccomp_config().
std::string builtin_seccomp_profile();

}  // namespace panal
