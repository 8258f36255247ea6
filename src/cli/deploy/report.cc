#include "cli/deploy/report.h"

#include <fmt/core.h>

#include "cli/command/session.h"
#include "cli/compose/swarm/plan.h"

namespace panal::deploy {

static constexpr size_t kMaxListedFileChanges = 20;

void print_places(const compose::ProjectPlaces& places, const std::string& node) {
  size_t width = 0;
  for (const auto& [name, place] : places.services) width = std::max(width, name.size());
  for (const auto& [name, place] : places.services)
    cli::print_escaped_line(fmt::format("  {:{}}  {}{}", name, width,
                                        place.is_in_swarm ? "in the swarm" : "on " + node,
                                        place.reason.empty() ? "" : ", because " + place.reason));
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

void print_home_changes(const std::string& project, const home::Preparation& preparation) {
  const std::vector<std::string>& files = preparation.file_changes;
  for (const std::string& line : std::span(files).first(std::min(files.size(), kMaxListedFileChanges)))
    cli::print_escaped_line(line);
  if (files.size() > kMaxListedFileChanges)
    cli::print_escaped_line(fmt::format("and {} more files", files.size() - kMaxListedFileChanges));
  for (const home::ContainerChange& change : preparation.changes) {
    cli::print_escaped_line(
        fmt::format("{} container {}_{}", name_of(change.action), project, change.service));
    if (!change.image.empty()) cli::print_escaped_line("  image: " + change.image);
    for (const compose::FieldChange& field : change.fields)
      cli::print_escaped_line("  " + field.field + ": " + compose::describe_field(field));
  }
}

}  // namespace panal::deploy
