// Shortens a compiled seccomp filter. libseccomp compares the system call number with each allowed number in
// turn, and the kernel's time to load a filter grows with its length, so the default profile takes several
// milliseconds of every container start.
#pragma once
#include <string>
#include <string_view>

namespace panal {

// Takes and returns a classic BPF program as an array of sock_filter. Consecutive equality tests with the
// same target become range tests. The result returns the same value as `program` for every input. A program
// with a jump beyond its end is returned unchanged.
std::string merge_seccomp_ranges(std::string_view program);

}  // namespace panal
