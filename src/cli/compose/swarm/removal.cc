#include "cli/compose/swarm/removal.h"

#include <algorithm>

#include "base/terminal_text.h"
#include "base/text.h"
#include "client/networks.h"
#include "client/swarm.h"
#include "compose/stack/stack.h"

namespace panal::compose {

namespace {

struct StackResource {
  std::string kind;  // such as "Service"
  std::string name;
  std::function<Result<>()> remove;
};

// Appends the stack's resources of one API group, sorted by name.
template <class Api>
Result<> add_stack_resources(const Api& api, const std::string& kind, const std::string& stack,
                             std::vector<StackResource>& out) {
  TRY(auto objects, api.list(stack_filter(stack)));
  std::ranges::sort(objects, {}, [](const auto& object) { return object.name; });
  for (const auto& object : objects)
    out.push_back({kind, object.name, [api, id = object.id] { return api.remove(id); }});
  return {};
}

// Services come first, because they keep the other resources in use.
Result<std::vector<StackResource>> list_stack_resources(const client::Client& client,
                                                        const std::string& stack) {
  std::vector<StackResource> out;
  TRYV(add_stack_resources(client.services(), "Service", stack, out));
  TRYV(add_stack_resources(client.secrets(), "Secret", stack, out));
  TRYV(add_stack_resources(client.configs(), "Config", stack, out));
  TRYV(add_stack_resources(client.networks(), "Network", stack, out));
  return out;
}

}  // namespace

client::Filters stack_filter(const std::string& stack) {
  return client::Filters().add("label", kStackLabel + "=" + stack);
}

Result<bool> remove_stack(const client::Client& client, const std::string& stack, const MessageSink& report,
                          const MessageSink& warn) {
  TRY(const std::vector<StackResource> resources, list_stack_resources(client, stack));
  if (resources.empty()) warn("Nothing found in stack: " + stack);
  bool has_failed = false;
  for (const StackResource& resource : resources) {
    report("Removing " + lower(resource.kind) + " " + escape_control_characters(resource.name));
    if (const auto removed = resource.remove(); !removed) {
      warn("Failed to remove " + lower(resource.kind) + " " + resource.name + ": " + removed.error().message);
      has_failed = true;
    }
  }
  if (has_failed) return fail(Code::kInternal, "Failed to remove some resources from stack: " + stack);
  return !resources.empty();
}

Result<> report_stack_removal(const Context& ctx, const std::string& stack) {
  TRY(const std::vector<StackResource> resources, list_stack_resources(ctx.client, stack));
  for (const StackResource& resource : resources) ctx.report(resource.kind, resource.name, "Removed");
  return {};
}

}  // namespace panal::compose
