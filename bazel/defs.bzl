"""Macros for our own code: warnings are errors, and protoc with gRPC's plugin makes the stubs."""

WARNINGS = [
    "-Wall",
    "-Wextra",
    "-Werror",
    "-Wno-missing-field-initializers",
    "-Wno-sign-compare",
]

# This level compiles faster than both -O1 and -O0, and keeps _FORTIFY_SOURCE. It is for code whose speed does not matter.
QUICK_TO_COMPILE = ["-Og"]

# Compiled by itself a file takes four times as long; `--config=alone` does that, to show that each includes what it uses.
_ALONE = "//bazel:alone"

def _headers(deps, flags, precompiled = None):
    """What puts a precompiled header before every file, with the `flags` that GCC wants then; clang knows none of them."""
    if not precompiled:
        names = [dep for dep in deps if type(dep) == type("")]
        if "//bazel:grpc" in names:
            precompiled = "grpc_headers"
        elif [name for name in names if name.startswith("//proto")]:
            precompiled = "message_headers"
        else:
            precompiled = "std_headers"

    # With what was precompiled GCC has 100 to 300 MB before it begins, and would tidy them up again and again: 7 % of its time.
    flags = flags + ["--param=ggc-min-heapsize=1000000", "-Winvalid-pch", "-fpch-deps", "-include", "bazel/%s.h" % precompiled]
    return (
        select({_ALONE: [], "//conditions:default": flags}),
        select({_ALONE: [], "//conditions:default": ["//bazel:" + precompiled]}),
    )

def test_headers():
    """Returns the flags and the dependencies that test code is compiled with."""

    # The files of a test are compiled as one, so what they keep to themselves is in an included file.
    return _headers([], QUICK_TO_COMPILE + ["-Wno-subobject-linkage"], "test_headers")

def _is_test_helper(deps):
    """The simulation and the benchmarks have to run fast, and gRPC has a precompiled header of its own."""
    package = native.package_name()
    return (package.startswith("tests/") and not package.startswith(("tests/simulation", "tests/bench")) and
            "//bazel:grpc" not in deps)

def _together(name, srcs):
    """Returns the sources of a target as one translation unit, and whether it consists of several files.

    The files are copied into it. To include them, they would have to be declared as headers, and the compile cache would
    then miss for every dependent target whenever one of them changes.
    """
    sources = [src for src in srcs if src.endswith(".cc")]
    if len(sources) < 2:
        return srcs, False
    parts = ["echo '#line 1 \"%s/%s\"'; cat $(location %s)" % (native.package_name(), src, src) for src in sources]
    native.genrule(
        name = name + "_together",
        srcs = sources,
        outs = [name + "_together.cc"],
        cmd = "{ " + "; ".join(parts) + "; } >$@",
        visibility = ["//visibility:private"],
    )
    others = [src for src in srcs if src not in sources]
    return select({
        _ALONE: srcs,
        "//conditions:default": [name + "_together.cc"] + others,
    }), True

def jf_library(name, srcs = [], copts = [], deps = [], **kwargs):
    """A cohesive group of files, compiled as one.

    Args:
      name: the library's name.
      srcs: its sources. Names in their unnamed namespaces must differ.
      copts: further flags.
      deps: other libraries.
      **kwargs: passed to the cc_library.
    """
    together, is_joined = _together(name, srcs)

    if not srcs:
        flags, headers = [], []
    elif _is_test_helper(deps):
        flags, headers = test_headers()
    else:
        # GCC takes the joined sources for included files, in which it warns of members from an unnamed namespace.
        flags, headers = _headers(deps, ["-Wno-subobject-linkage"] if is_joined else [])
    native.cc_library(
        name = name,
        srcs = together,
        copts = WARNINGS + copts + flags,
        deps = deps + headers,
        **kwargs
    )

def jf_binary(name, copts = [], deps = [], **kwargs):
    flags, headers = _headers(deps, [])

    # Helpers of tests get no version, so that a commit does not make those tests run again.
    stamp = [] if native.package_name().startswith("tests/") else ["//common:version_stamp"]
    native.cc_binary(
        name = name,
        copts = WARNINGS + copts + flags,
        deps = deps + headers + stamp + ["//common:own_libstdcxx"],  # last, as its options have to be
        **kwargs
    )

def _side_by_side(name, srcs):
    """Test files as one translation unit, each in a namespace of its own, since their helpers have the same names."""
    if len(srcs) < 2:
        return srcs
    parts = [
        ("echo '#line 1 \"%s/%s\"'; sed -e 's/^namespace jettyfleet {$$/namespace jettyfleet { namespace %s {/' " +
         "-e 's/^}  \\/\\/ namespace jettyfleet$$/} }/' $(location %s)") %
        (native.package_name(), src, src[:-len(".cc")].replace("/", "_"), src)
        for src in srcs
    ]
    native.genrule(
        name = name + "_together",
        srcs = srcs,
        outs = [name + "_together.cc"],
        cmd = "{ " + "; ".join(parts) + "; } >$@",
        visibility = ["//visibility:private"],
    )
    return select({
        _ALONE: srcs,
        "//conditions:default": [name + "_together.cc"],
    })

def jf_test(name, srcs, copts = [], deps = [], size = "small", **kwargs):
    flags, headers = test_headers()
    native.cc_test(
        name = name,
        size = size,
        srcs = _side_by_side(name, srcs),
        copts = WARNINGS + copts + flags,
        deps = deps + headers + ["//bazel:gtest_main"],
        **kwargs
    )

def jf_protos(name, srcs, deps = [], services = False, **kwargs):
    """The code for some .proto files, compiled as one: by themselves they take more than twice as long. Every one of them has its
    own name besides, without ".proto".

    Args:
      name: the library's name.
      srcs: the .proto files.
      deps: libraries of the messages that they import.
      services: whether they declare services.
      **kwargs: passed to the cc_library.
    """
    stems = [src[:-len(".proto")] for src in srcs]
    kinds = [".pb", ".grpc.pb"] if services else [".pb"]
    headers = [stem + kind + ".h" for stem in stems for kind in kinds]
    sources = [stem + kind + ".cc" for stem in stems for kind in kinds]
    native.genrule(
        name = name + "_gen",
        srcs = native.glob(["*.proto"]),
        outs = headers + sources,
        cmd = "protoc -I. --cpp_out=$(GENDIR) " +
              ("--grpc_out=$(GENDIR) --plugin=protoc-gen-grpc=$$(which grpc_cpp_plugin) " if services else "") +
              " ".join(["$(location %s)" % src for src in srcs]),
    )

    # Two names are the same in each of them; Protobuf's own header has one of these, too.
    lines = ["#include \"google/protobuf/generated_message_reflection.h\""]
    for source in sources:
        part = source[:-len(".pb.cc")].replace(".", "_")
        lines += [
            "#define schemas schemas_of_" + part,
            "#define file_default_instances instances_of_" + part,
            "#include \"%s/%s\"" % (native.package_name(), source),
            "#undef schemas",
            "#undef file_default_instances",
        ]
    native.genrule(
        name = name + "_together",
        outs = [name + "_together.cc"],
        cmd = "printf '%s\\n' " + " ".join(["'%s'" % line for line in lines]) + " >$@",
    )
    native.cc_library(
        name = name,
        srcs = [name + "_together.cc"],
        hdrs = headers,
        copts = QUICK_TO_COMPILE if services else [],
        textual_hdrs = sources,
        deps = deps + ["//bazel:grpc" if services else "//bazel:protobuf"],
        **kwargs
    )
    for stem in stems:
        native.alias(name = stem, actual = name, **kwargs)
