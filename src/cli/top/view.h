// Collects and renders the tables of `panal top`. On a manager they show the swarm's nodes, services and
// standalone containers, and elsewhere the local containers.
#pragma once
#include <string>
#include <vector>

#include "cli/top/usage_sampler.h"

namespace panal::cli {

struct TopRow {
  std::string name;
  std::vector<std::string> cells;
  ResourceUsage usage;
  bool knows_usage = true;
};

struct TopSection {
  std::string title;  // heading of the first column
  std::vector<std::string> headings;
  std::vector<TopRow> rows;
  bool has_usage = true;
};

struct TopView {
  std::string summary;
  std::vector<TopSection> sections;
  std::string error;  // set if the last refresh failed
};

// Returns the view of the swarm, or of the local containers if the daemon is not a manager.
Result<TopView> collect_view(const client::Client& daemon, UsageSampler& sampler);

enum class SortOrder { kName, kCpu, kMemory };
// Shortens the longest sections to fit into `max_lines`. A limit of 0 shows everything.
std::string render_view(const TopView& view, SortOrder order, size_t max_lines);

}  // namespace panal::cli
