// The labels by which Docker Compose knows what belongs to a project. Panal writes the same, so that projects
// can be taken over and given back.
#pragma once
#include <string>

namespace panal::compose::label {

inline const std::string kPrefix = "com.docker.compose.";
inline const std::string kProject = kPrefix + "project";
inline const std::string kService = kPrefix + "service";
inline const std::string kVersion = kPrefix + "version";
inline const std::string kConfigHash = kPrefix + "config-hash";
inline const std::string kContainerNumber = kPrefix + "container-number";
inline const std::string kOneOff = kPrefix + "oneoff";
inline const std::string kImage = kPrefix + "image";
inline const std::string kDependsOn = kPrefix + "depends_on";
inline const std::string kWorkingDir = kPrefix + "project.working_dir";
inline const std::string kConfigFiles = kPrefix + "project.config_files";
inline const std::string kEnvFiles = kPrefix + "project.environment_file";
inline const std::string kReplaces = kPrefix + "replace";
inline const std::string kSlug = kPrefix + "slug";
inline const std::string kNetwork = kPrefix + "network";
inline const std::string kVolume = kPrefix + "volume";

/// Whose rules the hashes follow.
inline const std::string kComposeVersion = "2.40.3";

}  // namespace panal::compose::label
