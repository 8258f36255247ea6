// Paths as text; nothing looks at a disk.
#pragma once
#include <string>
#include <string_view>

namespace panal {

/// "./a//b/../c/" -> "a/c"; never above the root.
std::string clean_path(std::string_view path);

/// Whether a name that somebody gives may become a file's. Docker's rule for containers, volumes and the
/// like: [a-zA-Z0-9][a-zA-Z0-9_.-]+; `least` characters.
bool is_valid_name(std::string_view name, size_t min_length = 2);

}  // namespace panal
