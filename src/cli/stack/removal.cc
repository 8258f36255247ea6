#include "cli/stack/removal.h"

#include <algorithm>

#include "cli/format/values.h"

namespace panal::cli {

namespace {

struct StackPart {
  const char *title, *path;
};
// Services first: the others are in use until these are gone.
constexpr StackPart kParts[] = {
    {"service", "/services"}, {"secret", "/secrets"}, {"config", "/configs"}, {"network", "/networks"}};

}  // namespace

Result<bool> remove_stack(Engine& engine, const std::string& stack, const compose::Tell& tell,
                          const compose::Tell& warn) {
  const std::string own = "?filters=" + filter_query("label", compose::kStackLabel + "=" + stack);
  bool any = false, failed = false;
  for (const StackPart& part : kParts) {
    TRY(const Json found, engine.get(part.path + own));
    std::vector<std::pair<std::string, std::string>> all;
    for (const auto& item : array_at(found, {})) {
      const std::string id = text_at(item, {"ID"}), name = text_at(item, {"Spec", "Name"});
      all.emplace_back(name.empty() ? text_at(item, {"Name"}) : name,
                       id.empty() ? text_at(item, {"Id"}) : id);
    }
    std::ranges::sort(all);
    for (const auto& [name, id] : all) {
      any = true;
      tell("Removing " + std::string(part.title) + " " + harmless(name));
      if (const auto done = engine.remove(std::string(part.path) + "/" + id); !done) {
        warn("Failed to remove " + std::string(part.title) + " " + name + ": " + done.error().message);
        failed = true;
      }
    }
  }
  if (!any) warn("Nothing found in stack: " + stack);
  if (failed) return fail(Code::kInternal, "Failed to remove some resources from stack: " + stack);
  return any;
}

}  // namespace panal::cli
