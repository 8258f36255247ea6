#include "cli/deploy/report.h"

#include <fmt/core.h>

#include "base/shell_words.h"
#include "cli/command/session.h"
#include "cli/compose/swarm/plan.h"
#include "client/projects.h"
#include "client/stacks.h"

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

// Only a deployment has the variables that are stored with a project. A rollback to the current revision is
// one that needs no copy of its files.
static std::string describe_repair(const client::Client& client, const std::string& node_id,
                                   const std::string& node, const home::StrandedContainer& container) {
  if (container.can_restart) return fmt::format("run \"panal restart {}\" on {}", container.name, node);
  if (container.service.empty()) return "create it again on " + node;
  const std::string project = shell_quote(container.project);
  const auto info = client::ProjectApi(client, container.project).inspect();
  // A machine outside a swarm has no deployed projects.
  if (node_id.empty() ||
      (info && (!info->home || info->home->node_id != node_id || info->service_count == 0)))
    return fmt::format(
        "run \"panal compose -p {} up -d --force-recreate {}\" in its directory on {}, or deploy its project",
        project, shell_quote(container.service), node);
  const auto history = client::StackApi(client, container.project).history();
  if (!info || !history || history->revisions.empty()) return "follow the advice of \"panal doctor\"";
  return fmt::format("run \"panal stack rollback {} {}\", which deploys its current revision again", project,
                     history->revisions.back().number);
}

std::string describe_stranded(const client::Client& client, const std::string& node_id,
                              const std::string& node, const home::StrandedContainer& container) {
  return fmt::format(
      "the container {0} loses the {1} namespace of {2}, even if the deployment is undone: once {2} runs "
      "again, {3}",
      container.name, container.kind, container.owner, describe_repair(client, node_id, node, container));
}

std::string summarize_stranded(const std::vector<home::StrandedContainer>& containers) {
  std::vector<std::string> losses;
  losses.reserve(containers.size());
  for (const home::StrandedContainer& container : containers)
    losses.push_back(
        fmt::format("{} loses the {} namespace of {}", container.name, container.kind, container.owner));
  return "Containers outside the project need a repair afterwards: " + join(losses, ", ") + ".";
}

}  // namespace panal::deploy
