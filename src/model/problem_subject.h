// Names the things that can be out of order, so that one problem can refer to another as its cause.
#pragma once
#include <compare>
#include <set>
#include <string>
#include <utility>

namespace panal {

struct ProblemSubject {
  // A subject depends only on those of an earlier type, so causes form no cycle.
  enum class Type { kNode, kDisk, kVolume, kImage, kService, kContainer, kNone };
  Type type = Type::kNone;
  std::string id = {};

  // The node is down.
  static ProblemSubject node(std::string node_id) { return {Type::kNode, std::move(node_id)}; }
  // The node cannot write to its data root.
  static ProblemSubject disk(std::string node_id) { return {Type::kDisk, std::move(node_id)}; }
  // The cluster volume is unavailable.
  static ProblemSubject volume(std::string name) { return {Type::kVolume, std::move(name)}; }
  // No available node or registry has the image.
  static ProblemSubject image(std::string reference) { return {Type::kImage, std::move(reference)}; }
  // The service lacks tasks.
  static ProblemSubject service(std::string service_id) { return {Type::kService, std::move(service_id)}; }
  // The standalone container does not work.
  static ProblemSubject container(std::string container_id) {
    return {Type::kContainer, std::move(container_id)};
  }

  std::strong_ordering operator<=>(const ProblemSubject&) const = default;
};

// Each of these subjects explains a problem while another problem reports it.
using ProblemCauses = std::set<ProblemSubject>;

}  // namespace panal
