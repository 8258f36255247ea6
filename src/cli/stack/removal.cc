#include "cli/stack/removal.h"

#include <algorithm>

#include "cli/format/values.h"

namespace panal::cli {

namespace {

struct StackResourceKind {
  const char *title, *path;
};
// Services come first, because they keep the other resources in use.
constexpr StackResourceKind kRemovalOrder[] = {
    {"service", "/services"}, {"secret", "/secrets"}, {"config", "/configs"}, {"network", "/networks"}};

}  // namespace

Result<bool> remove_stack(Client& engine, const std::string& stack, const compose::MessageSink& report,
                          const compose::MessageSink& warn) {
  const std::string query = "?filters=" + encode_filter("label", compose::kStackLabel + "=" + stack);
  bool found_any = false, failed = false;
  for (const StackResourceKind& kind : kRemovalOrder) {
    TRY(const Json found, engine.get(kind.path + query));
    std::vector<std::pair<std::string, std::string>> objects;
    for (const auto& item : array_at(found, {})) {
      const std::string id = string_at(item, {"ID"}), name = string_at(item, {"Spec", "Name"});
      objects.emplace_back(name.empty() ? string_at(item, {"Name"}) : name,
                           id.empty() ? string_at(item, {"Id"}) : id);
    }
    std::ranges::sort(objects);
    for (const auto& [name, id] : objects) {
      found_any = true;
      report("Removing " + std::string(kind.title) + " " + escape_control_characters(name));
      if (const auto result = engine.remove(std::string(kind.path) + "/" + id); !result) {
        warn("Failed to remove " + std::string(kind.title) + " " + name + ": " + result.error().message);
        failed = true;
      }
    }
  }
  if (!found_any) warn("Nothing found in stack: " + stack);
  if (failed) return fail(Code::kInternal, "Failed to remove some resources from stack: " + stack);
  return found_any;
}

}  // namespace panal::cli
