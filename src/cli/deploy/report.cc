#include "cli/deploy/report.h"

#include <fmt/core.h>

#include "cli/command/session.h"
#include "cli/compose/swarm/plan.h"
#include "cli/format/values.h"
#include "project/machine/engine.h"

namespace panal::deploy {

static constexpr size_t kMaxListedFileChanges = 20;

std::vector<std::string> format_places(const compose::ProjectPlaces& places, const std::string& node) {
  std::vector<std::string> lines;
  lines.reserve(places.services.size());
  size_t width = 0;
  for (const auto& [name, place] : places.services) width = std::max(width, name.size());
  for (const auto& [name, place] : places.services)
    lines.push_back(fmt::format("  {:{}}  {}{}", name, width,
                                place.is_in_swarm ? "in the swarm" : "on " + node,
                                place.reason.empty() ? "" : ", because " + place.reason));
  return lines;
}

void print_availability_advice(const compose::ProjectPlaces& places, const std::string& node) {
  for (const auto& [name, place] : places.services) {
    if (place.is_in_swarm) continue;
    const std::string need = place.ties.empty()
                                 ? "add deploy.replicas"
                                 : "it must be a swarm service, but it stays with " + join(place.ties, ", ");
    cli::print_escaped_line(fmt::format("For {} to survive the loss of {}, {}.", name, node, need));
  }
  const auto has_ties = [](const auto& entry) {
    return !entry.second.is_in_swarm && !entry.second.ties.empty();
  };
  if (std::ranges::any_of(places.services, has_ties))
    cli::print_escaped_line(
        "A service's data can move with it in a cluster volume: see \"panal volume adopt --help\".");
}

std::string format_mount_source(const std::string& source) {
  return project::Mount{source}.is_anonymous() ? cli::short_id(source) : source;
}

static std::string format_data_change(const project::DataChange& change) {
  using enum project::DataChange::Action;
  std::string mount = format_mount_source(change.source);
  if (change.size_bytes > 0)
    mount += fmt::format(" ({}{})", change.action == kLeaveOut ? "at least " : "",
                         cli::format_size(static_cast<double>(change.size_bytes), 3));
  const std::string line = change.action == kCopy       ? "copy " + mount + " to a checkpoint"
                           : change.action == kLeaveOut ? "leave " + mount + " out of the checkpoint"
                                                        : "return the data of " + mount;
  return change.detail.empty() ? line : line + ": " + change.detail;
}

std::vector<std::string> format_home_plan(const project::Preparation& preparation) {
  std::vector<std::string> lines = preparation.file_changes;
  if (const size_t count = lines.size(); count > kMaxListedFileChanges) {
    lines.resize(kMaxListedFileChanges);
    lines.push_back(fmt::format("and {} more files", count - kMaxListedFileChanges));
  }
  std::ranges::transform(preparation.data_changes, std::back_inserter(lines), format_data_change);
  for (const project::ContainerChange& change : preparation.changes) {
    lines.push_back(fmt::format("{} container {}", name_of(change.action), change.service));
    if (!change.image.empty()) lines.push_back("  image: " + change.image);
    for (const compose::FieldChange& field : change.fields)
      lines.push_back("  " + field.field + ": " + compose::describe_field(field));
  }
  for (const std::string& name : preparation.guests)
    lines.push_back("restart container " + name +
                    " outside the project, which shares a namespace with one of these");
  return lines;
}

}  // namespace panal::deploy
