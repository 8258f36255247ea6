# Test and benchmark programs.

set(tested_libraries panal_project panal_filesync panal_unit_tested panal_sys panal_unpack)

# Virtual time and the engine's simulated host, which the simulators and the unit tests share.
set(sim_host_sources timeline.cc engine/kernel_network.cc engine/machine.cc engine/runtime.cc engine/storage.cc)
list(TRANSFORM sim_host_sources PREPEND ${CMAKE_SOURCE_DIR}/test/sim/)
panal_library(sim_host "${sim_host_sources}" panal_engine)
target_include_directories(panal_sim_host PRIVATE ${CMAKE_SOURCE_DIR}/test)
set_target_properties(panal_sim_host PROPERTIES EXCLUDE_FROM_ALL ON)

# One program holds all unit tests. The mover needs the project code, which the daemon must not link through panal_unit_tested.
file(GLOB_RECURSE unit_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/*_test.cc)
file(GLOB_RECURSE integration_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/test/unit/*_test.cc)
add_executable(unit EXCLUDE_FROM_ALL test/unit_main.cc test/sim/disk.cc src/cli/home/local_mover.cc ${unit_sources} ${integration_sources})
panal_precompile(unit base/json.h base/task.h base/text.h io/loop.h model/cluster_state.h)
target_compile_options(unit PRIVATE --include=${CMAKE_SOURCE_DIR}/test/unit_prologue.h)
panal_batches(unit "${unit_sources};${integration_sources}")
target_include_directories(unit PRIVATE ${CMAKE_SOURCE_DIR}/test)
target_link_libraries(unit PRIVATE panal_sim_host ${tested_libraries})

# The simulators run the daemon's code on virtual time.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS test/sim/sources.txt)
file(STRINGS ${CMAKE_SOURCE_DIR}/test/sim/sources.txt sim_sources REGEX "\\.cc$")
list(TRANSFORM sim_sources PREPEND ${CMAKE_SOURCE_DIR}/)
add_executable(sim ${sim_sources})
panal_precompile(sim)
target_compile_options(sim PRIVATE ${no_unwinding})
panal_batches(sim "${sim_sources}")
target_include_directories(sim PRIVATE ${CMAKE_SOURCE_DIR}/test)
target_link_libraries(sim PRIVATE panal_sim_host panal_unit_tested panal_project)

# No fuzzer contains the sources of these targets, so they need no coverage counters. The sanitizer itself stays enabled, because
# it must match the precompiled header.
if(PANAL_FUZZ)
  foreach(target unit sim panal_sim_host panal_builder panal_api panal_daemon panald)
    target_compile_options(${target} PRIVATE -fno-sanitize-coverage=inline-8bit-counters,indirect-calls,trace-cmp,pc-table,stack-depth)
  endforeach()
endif()

# Each line of test/fuzz/targets.txt becomes bin/fuzz-NAME. Without PANAL_FUZZ, a target can only replay its corpus.
add_custom_target(fuzzers)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS test/fuzz/targets.txt)
file(STRINGS ${CMAKE_SOURCE_DIR}/test/fuzz/targets.txt fuzz_targets REGEX "^[a-z]")
foreach(line ${fuzz_targets})
  string(REGEX MATCH "^([^ ]+) ([^ ]+)" line ${line})
  set(name fuzz-${CMAKE_MATCH_1})
  add_executable(${name} EXCLUDE_FROM_ALL test/fuzz/${CMAKE_MATCH_2})
  panal_precompile(${name})
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  target_link_libraries(${name} PRIVATE ${tested_libraries})
  add_dependencies(fuzzers ${name})
endforeach()

# Simulated workers for bench/swarm.
file(GLOB agent_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/bench/agents/*.cc)
add_executable(swarm-agents EXCLUDE_FROM_ALL ${agent_sources})
panal_precompile(swarm-agents)
target_link_libraries(swarm-agents PRIVATE panal_node panal_sys)

# The example's Dockerfile compiles this program itself. The target exists for clang-tidy and for development.
pkg_check_modules(VIPS IMPORTED_TARGET vips)
pkg_check_modules(HIREDIS IMPORTED_TARGET hiredis)
if(VIPS_FOUND AND HIREDIS_FOUND)
  file(GLOB pipeline_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/examples/image-pipeline/src/*.cc)
  add_executable(image-pipeline EXCLUDE_FROM_ALL ${pipeline_sources})
  target_link_libraries(image-pipeline PRIVATE PkgConfig::VIPS PkgConfig::HIREDIS)
endif()
