// A backup's label is the first record of its first pax header. It is a comment, which every tar ignores.
#pragma once
#include <string>
#include <string_view>

namespace panal {

// The label is within this many bytes from the start of the decompressed archive.
inline constexpr size_t kBackupLabelSearchBytes = 8 << 10;

// Returns the value of the comment record. It is empty if the label is.
std::string format_label_comment(std::string_view label);
// Returns the label of an archive that starts with these bytes, or an empty string. It accepts any input.
std::string parse_backup_label(std::string_view start);

}  // namespace panal
