# Defines panal_layer(), which builds a directory of src/ as a static library with a precompiled header and optional unity builds.

set(common_headers <fmt/core.h> <boost/json.hpp> <functional> <map> <memory> <string> <vector> <expected> <coroutine> <chrono> <set>
    <list> <deque> <optional> <variant> <algorithm> <array> <unordered_map> <filesystem> <span> <charconv> <cmath> <thread>
    <mutex> <condition_variable>)
add_library(pch OBJECT src/base/pch.cc)
target_precompile_headers(pch PRIVATE ${common_headers})

# An unoptimized unity build would spend a quarter of its time on the same headers and templates in each batch. It precompiles them
# instead, and compiles their code once, with light optimization. That also speeds up the programs. So does optimizing the layers in
# which the tests spend most of their time.
if(CMAKE_BUILD_TYPE STREQUAL Quick AND PANAL_BATCHES AND NOT PANAL_COVERAGE)
  set(has_common_code TRUE)
  set(optimized_layers base history)
  if(PANAL_SANITIZE)
    list(APPEND optimized_layers raft store swarm)
  endif()
  # clang would reject the precompiled header only because it lacks the macro __OPTIMIZE__.
  set(light_optimization -O1 -mllvm=-inline-threshold=15 -Xclang=-fno-validate-pch)
  set(CMAKE_PCH_PROLOGUE "")  # The default suppresses the warnings in the project's headers.
  add_library(panal_common_code STATIC cmake/common_code.cc)
  target_precompile_headers(panal_common_code PRIVATE ${common_headers} cmake/common_code.h)
  target_compile_options(panal_common_code PRIVATE -Xclang=-fmodules-codegen)
  set_source_files_properties(cmake/common_code.cc PROPERTIES COMPILE_OPTIONS "${light_optimization};-Xclang=-building-pch-with-obj")
endif()

# panal_precompile(TARGET [HEADER...]) gives a target a precompiled header. Without the common code, it also has the named headers.
function(panal_precompile target)
  if(has_common_code)
    target_precompile_headers(${target} REUSE_FROM panal_common_code)
    target_link_libraries(${target} PRIVATE panal_common_code)
  elseif(ARGN)
    list(TRANSFORM ARGN PREPEND ${CMAKE_SOURCE_DIR}/src/)
    target_precompile_headers(${target} PRIVATE ${common_headers} ${ARGN})
  else()
    target_precompile_headers(${target} REUSE_FROM pch)
  endif()
endfunction()

# Files of these layers spend half of their compile time in the same project headers, so each layer precompiles them too.
set(api_headers api/api.h base/text.h node/swarm_node.h engine/containers/containers.h)
set(engine_headers base/json.h base/log.h base/task.h base/text.h model/container.h model/image.h model/network.h io/loop.h io/stream.h)

# Unit tests and fuzzers need only a few files of the upper layers. These files form a library of their own, so that a sanitized
# build can skip the rest. It holds each file that has a _test.cc, and the files listed here. Add a file if `unit` lacks its symbols.
set(unit_tested_sources src/api/query_parameters.cc src/daemon/config/unsupported.cc src/daemon/config/setting_table.cc src/daemon/config/validation.cc src/daemon/config/runtimes.cc
    src/migration/inventory.cc src/migration/journal.cc src/migration/obstacles.cc src/migration/report.cc src/migration/tree_copy.cc
    src/cli/http_ingress/traefik_file_template.cc src/cli/http_ingress/traefik_listeners.cc src/cli/options/network.cc src/daemon/web/relay_stream.cc)
foreach(layer builder api client migration cli daemon)
  file(GLOB_RECURSE tests CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/src/${layer}/*_test.cc)
  foreach(test ${tests})
    string(REGEX REPLACE "_test\\.cc$" ".cc" tested ${test})
    if(EXISTS ${CMAKE_SOURCE_DIR}/${tested})
      list(APPEND unit_tested_sources ${tested})
    endif()
  endforeach()
endforeach()
list(REMOVE_DUPLICATES unit_tested_sources)
list(TRANSFORM unit_tested_sources PREPEND ${CMAKE_SOURCE_DIR}/)

# Groups the sources of a target into unity batches if PANAL_BATCHES is set. Each batch instantiates the same templates again, so large
# batches save time. All build types use the same batches, so that CI finds a clash of names in any of them.
function(panal_batches target sources)
  if(NOT PANAL_BATCHES)
    return()
  endif()
  list(FILTER sources EXCLUDE REGEX "/unpack/(sandbox|restic|dns_script)\\.cc$")  # Fuzz targets replace the first, and must not need it for the others.
  execute_process(COMMAND /usr/bin/python3 ${CMAKE_SOURCE_DIR}/cmake/batches.py 9000 ${sources} OUTPUT_VARIABLE batches COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCHALL "[^\n]+" batches "${batches}")
  foreach(line ${batches})
    string(REGEX MATCH "^([0-9]+) (.*)" line ${line})
    set_source_files_properties(${CMAKE_MATCH_2} PROPERTIES UNITY_GROUP "${target}_${CMAKE_MATCH_1}")
  endforeach()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
endfunction()

# Panal's code does not throw, so an exception from a library ends the program unless its direct caller catches it. The code that would
# run destructors on the way takes a sixth of an unoptimized build. The test builds omit it, except in the files that catch.
if(has_common_code)
  set(no_unwinding -fignore-exceptions -Xclang=-fno-validate-pch)
endif()

# panal_library(NAME SOURCES LIBRARIES...) defines the static library panal_NAME.
function(panal_library name sources)
  if(no_unwinding)
    execute_process(COMMAND grep -lF "catch (" ${sources} OUTPUT_VARIABLE catching)
    string(REGEX MATCHALL "[^\n]+" catching "${catching}")
  endif()
  if(catching)
    list(REMOVE_ITEM sources ${catching})
    add_library(panal_${name}_catching OBJECT ${catching})
    panal_precompile(panal_${name}_catching)
    target_link_libraries(panal_${name}_catching PRIVATE ${ARGN})
    set(catching_objects $<TARGET_OBJECTS:panal_${name}_catching>)
  endif()
  add_library(panal_${name} STATIC ${sources} ${catching_objects})
  panal_precompile(panal_${name} ${${name}_headers})
  target_compile_options(panal_${name} PRIVATE ${no_unwinding})
  if(name IN_LIST optimized_layers)
    target_compile_options(panal_${name} PRIVATE ${light_optimization})
  endif()
  panal_batches(panal_${name} "${sources}")
  target_link_libraries(panal_${name} PUBLIC ${ARGN})
endfunction()

# panal_layer(NAME USES LIBRARIES...) builds src/NAME, without its tests and its main.cc, as panal_NAME.
function(panal_layer name)
  cmake_parse_arguments(LAYER "" "" "USES" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/${name}/*.cc)
  list(FILTER sources EXCLUDE REGEX "_test\\.cc$|/main\\.cc$|/pch\\.cc$")
  list(REMOVE_ITEM sources ${unit_tested_sources})
  panal_library(${name} "${sources}" ${LAYER_USES})
endfunction()
