// Collects and renders the tables of `panal top`. On a manager they show the swarm's nodes and services, and
// elsewhere the local containers.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "client/client.h"

namespace panal::cli {

// The usage of one container, or the sum over a node or service.
struct ResourceUsage {
  double cpus = 0;    // 1.0 is one fully used CPU
  double memory = 0;  // bytes
  ResourceUsage& operator+=(const ResourceUsage& other) {
    cpus += other.cpus;
    memory += other.memory;
    return *this;
  }
};

struct TopRow {
  std::string name;
  std::vector<std::string> cells;
  ResourceUsage usage;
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

// Computes the usage of containers from consecutive stats samples. A manager also returns the stats of
// containers on other nodes.
class UsageSampler {
 public:
  explicit UsageSampler(const Client& engine) : engine_(engine) {}
  // Samples the containers concurrently. If there are very many, each call covers the next part of the list.
  void sample(const std::vector<std::string>& containers);
  ResourceUsage usage_of(const std::string& container) const;

 private:
  struct Sample {
    double cpu_seconds = 0;   // since the container started
    double time_seconds = 0;  // by the clock of the container's node
    ResourceUsage usage;
  };
  static Sample parse_sample(const Json& stats, const Sample& previous);

  const Client& engine_;
  std::map<std::string, Sample> samples_;
  size_t next_index_ = 0;
};

// Returns the view of the swarm, or of the local containers if the daemon is not a manager.
Result<TopView> collect_view(Client& engine, UsageSampler& sampler);

enum class SortOrder { kName, kCpu, kMemory };
// Shortens the longest sections to fit into `max_lines`. A limit of 0 shows everything.
std::string render_view(const TopView& view, SortOrder order, size_t max_lines);

}  // namespace panal::cli
