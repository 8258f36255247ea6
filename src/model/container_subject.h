// Names a standalone container as the cause of another problem.
#pragma once
#include "model/problem_subject.h"

namespace panal {

// The replicas of a Compose service are one subject, because they share their routes.
inline ProblemSubject container_subject(const std::string& node_id, const std::string& source_name) {
  return ProblemSubject::container(node_id + "/" + source_name);
}

}  // namespace panal
