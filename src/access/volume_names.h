// Compares the names of volumes before a node has expanded their templates.
#pragma once
#include "store/store.h"

namespace panal::access {

// The only template that a user may write, at the end of a name.
inline constexpr std::string_view kSlotTemplate = "{{.Task.Slot}}";

// Whether `source` can expand to `volume` in any task of the service with this name and these labels.
// `volume` may end with kSlotTemplate. A template that is not understood can expand to anything.
bool can_name_volume(const Store& store, const std::string& service, const Labels& labels,
                     std::string_view source, std::string_view volume);
// The same for a name without templates.
bool names_volume(const Store& store, std::string_view name, std::string_view volume);

}  // namespace panal::access
