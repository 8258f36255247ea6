// The labels with which Docker Compose identifies the resources of a project. Panal writes the same labels,
// so either tool can manage a project that the other one created.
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
inline const std::string kMountedImages = kPrefix + "image-volume-digest";  // since Compose 5
inline const std::string kDependsOn = kPrefix + "depends_on";
inline const std::string kWorkingDir = kPrefix + "project.working_dir";
inline const std::string kConfigFiles = kPrefix + "project.config_files";
inline const std::string kEnvFiles = kPrefix + "project.environment_file";
inline const std::string kReplaces = kPrefix + "replace";
inline const std::string kSlug = kPrefix + "slug";
inline const std::string kNetwork = kPrefix + "network";
inline const std::string kVolume = kPrefix + "volume";

// The version of Docker Compose whose commands Panal reproduces.
inline const std::string kComposeVersion = "2.40.3";
// The version whose config hash and image label Panal gives a container.
inline const std::string kContainerLabelVersion = "5.5.1";

}  // namespace panal::compose::label
