// Converts a model to the output of `panal stack config`.
#pragma once
#include "base/yaml_tree.h"

namespace panal::compose {

// Rewrites a model in the types and forms that the schema of `docker stack deploy` requires, so that either
// client can deploy the result under any name. Fields that only Compose has stay as they are.
YamlNode to_stack_file(YamlNode model);

}  // namespace panal::compose
