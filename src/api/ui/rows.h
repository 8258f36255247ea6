// Renders swarm objects as the flat rows that the web UI displays. docs/reference/api.md describes the
// fields.
#pragma once
#include "base/json.h"
#include "store/store.h"
#include "swarm/scheduler/pending_diagnosis.h"

namespace panal {

// Builds a JSON object, and omits values that are empty, false or zero.
class Row {
 public:
  // A time is written in Unix seconds.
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
  // An object is kept if it has any key, so labels with empty values are preserved.
  void add(std::string_view name, Json value) {
    const bool is_empty = value.is_object() ? value.get_object().empty() : is_blank(value);
    if (!is_empty) out_[name] = std::move(value);
  }

  JsonObject out_;
};

// `leader` is the leader's Raft ID.
Json node_row(const Node& node, uint64_t leader);
Json service_row(const Store& store, const Service& service);
Json task_row(const ClusterTask& task, const std::optional<PendingDiagnosis>& pending);
Json network_row(const ClusterNetwork& network);
// Renders a secret or a config, without its data.
Json secret_row(const SecretObject& secret);

// Shortens "nginx:1.27@sha256:..." to "nginx:1.27". A reference without a tag keeps its digest.
std::string display_image(const std::string& image);

}  // namespace panal
