// Samples the CPU and memory usage of containers for `panal top`.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "client/containers.h"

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

// Computes the usage of containers from consecutive stats samples. A manager also returns the stats of
// containers on other nodes.
class UsageSampler {
 public:
  explicit UsageSampler(const client::Client& daemon) : daemon_(daemon) {}
  // Samples the containers concurrently. If there are very many, each call covers the next part of the list.
  void sample(const std::vector<std::string>& containers);
  ResourceUsage usage_of(const std::string& container) const;

 private:
  struct Sample {
    double cpu_seconds = 0;   // since the container started
    double time_seconds = 0;  // by the clock of the container's node
    ResourceUsage usage;
  };
  static Sample next_sample(const client::ContainerStats& stats, const Sample& previous);

  const client::Client& daemon_;
  std::map<std::string, Sample> samples_;
  size_t next_index_ = 0;
};

}  // namespace panal::cli
