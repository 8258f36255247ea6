// Lexical operations on paths and names. They do not access the file system.
#pragma once
#include <string>
#include <string_view>

namespace panal {

// Normalizes a path and makes it relative: "./a//b/../c/" becomes "a/c". ".." never leaves the root.
std::string clean_path(std::string_view path);
// Returns the path in its shortest form, with a leading slash.
std::string clean_absolute_path(const std::string& path);
// Returns whether `path` is `directory` or is below it. Both are absolute, and symlinks are not resolved.
bool is_within(const std::string& path, const std::string& directory);

// Returns true if a user-supplied name is safe as a file name. This is Docker's rule for containers and
// volumes, [a-zA-Z0-9][a-zA-Z0-9_.-]*, with a length from `min_length` to 255.
bool is_valid_name(std::string_view name, size_t min_length = 2);

}  // namespace panal
