#include "model/history.h"

#include <algorithm>
#include <cctype>

#include "base/text.h"
#include "model/enum_names.h"

namespace panal::history {

static constexpr std::array<std::string_view, 5> kOwnerKindNames = {"stack", "project", "service",
                                                                    "container", "node"};
std::string_view name_of(OwnerKind kind) { return kOwnerKindNames[static_cast<size_t>(kind)]; }
bool from_name(std::string_view name, OwnerKind& kind) { return find_enum(kOwnerKindNames, name, kind); }

static constexpr std::array<std::string_view, 18> kEventTypeNames = {
    "other",    "started",           "stopped", "exited",        "oom-killed", "unhealthy", "healthy",
    "deployed", "deployment-failed", "updated", "moved",         "rebooted",   "node-down", "node-up",
    "backup",   "backup-failed",     "alert",   "alert-resolved"};
std::string_view name_of(EventType type) { return kEventTypeNames[static_cast<size_t>(type)]; }
bool from_name(std::string_view name, EventType& type) {
  if (!find_enum(kEventTypeNames, name, type)) type = EventType::kOther;
  return true;
}

static constexpr std::array<std::string_view, 5> kTopicNames = {"events", "usage", "host-usage", "logs",
                                                                "deletion"};
std::string_view name_of(Topic topic) { return kTopicNames[static_cast<size_t>(topic)]; }
bool from_name(std::string_view name, Topic& topic) { return find_enum(kTopicNames, name, topic); }

std::string plain_name(std::string_view name) {
  constexpr size_t kMaxLength = 100;
  std::string plain(name.substr(0, kMaxLength));
  std::ranges::replace_if(
      plain, [](unsigned char c) { return !std::isalnum(c) && c != '.' && c != '-'; }, '_');
  return plain;
}

std::string Workload::key() const {
  return std::string(name_of(kind)) + "," + owner + "," + service + "," + incarnation;
}

std::optional<Workload> Workload::parse(std::string_view key) {
  const std::vector<std::string> parts = split(key, ',');
  OwnerKind kind{};
  const auto is_plain = [](const std::string& part) { return plain_name(part) == part; };
  if (parts.size() != 4 || !from_name(parts[0], kind) || !std::ranges::all_of(parts, is_plain))
    return std::nullopt;
  return Workload{kind, parts[1], parts[2], parts[3]};
}

static bool has_name(const Workload& workload, std::string_view container, const std::string& name) {
  const bool is_task = workload.kind == OwnerKind::kStack || workload.kind == OwnerKind::kService;
  return workload.owner == name || workload.name() == name || container == name ||
         (is_task && (container.starts_with(name + ".") || name.starts_with(std::string(container) + ".")));
}

bool Query::selects(const Workload& workload, std::string_view container) const {
  if (is_limited && std::ranges::count(incarnations, workload.incarnation) == 0) return false;
  if (kind && workload.kind != *kind) return false;
  if (!service.empty() && workload.service != service) return false;
  return name.empty() || has_name(workload, container, name);
}

bool Query::selects(const TimelineEvent& event) const {
  using enum EventType;
  if (type && event.type != *type) return false;
  const bool is_outage = event.type == kRebooted || event.type == kNodeDown || event.type == kNodeUp;
  return (is_outage && kind != OwnerKind::kNode) || selects(event.workload, event.container);
}

}  // namespace panal::history
