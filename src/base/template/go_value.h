// Marker keys that let a JSON object represent a Go value that JSON cannot express. See also kTemplateRecord.
#pragma once
#include <string_view>

namespace panal {

// An object with these two members is a value that prints differently from its JSON, such as a duration or a
// nil slice. Conditions, loops and functions see the first member, and printing uses the second.
inline constexpr std::string_view kTemplateValue = "\x02";
inline constexpr std::string_view kTemplateText = "\x03";
// Marks such a value as a non-nil pointer, which is always true in a condition.
inline constexpr std::string_view kTemplatePointer = "\x05";
// A key inside a record's marker. It holds fields that can be selected but are not printed.
inline constexpr std::string_view kTemplateHidden = "\x04";

}  // namespace panal
