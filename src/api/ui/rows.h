// The cluster's objects as the page shows them: one flat row each, without what is empty
// (docs/reference/api.md). Pure.
#pragma once
#include "base/json.h"
#include "store/store.h"
#include "swarm/scheduler/pending_reason.h"

namespace panal {

/// An object that leaves out what is empty, false or 0.
class Row {
 public:
  /// A time is written as seconds since 1970.
  template <class T>
  Row& with(std::string_view name, const T& value) {
    if constexpr (std::is_same_v<T, WallTime>) {
      add(name, seconds(value));
    } else {
      add(name, Json(value));
    }
    return *this;
  }
  static Json seconds(WallTime time);
  Json build() { return std::move(out_); }

 private:
  /// Labels without values are there all the same.
  void add(std::string_view name, Json value) {
    const bool is_empty = value.is_object() ? value.get_object().empty() : is_blank(value);
    if (!is_empty) out_[name] = std::move(value);
  }

  JsonObject out_;
};

/// `leader`: its place in Raft.
Json node_row(const Node& node, uint64_t leader);
Json service_row(const Store& store, const Service& service);
Json task_row(const ClusterTask& task, const std::optional<PendingReason>& pending);
Json network_row(const ClusterNetwork& network);
/// Also of configs. What is in it stays where it is.
Json secret_row(const SecretObject& secret);

/// "nginx:1.27" of "nginx:1.27@sha256:...": a digest alone stays.
std::string display_image(const std::string& image);

}  // namespace panal
