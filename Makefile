# Verbs only. Everything they do is a command you can also type.
SEEDS ?= 2000
SIMULATOR = dotnet run --project tests/Quorate.Simulator -c Release --

.PHONY: build test system sim mutants bench package lessons verify fix nightly

build:
	dotnet build --nologo

test:
	dotnet test --nologo

system:
	.ci/run system guides dashboard native faults soak

# `make sim` runs SEEDS seeds from 1, `make sim SEED=42` replays one with its trace.
sim:
	$(SIMULATOR) $(if $(SEED),--seed $(SEED) --trace,--from 1 --seeds $(SEEDS))

# Every mutant must be caught; the table says by which checker at which seed.
mutants:
	eng/check mutants

bench:
	eng/check bench

# Executables, archives and the Debian package, in artifacts/package.
package:
	dotnet run eng/package.cs

# The lessons of `quorate learn` as a static site.
lessons:
	mkdir -p artifacts/lessons
	./quorate learn --export artifacts/lessons/index.html

# The quick stages of .ci/run. They change no source file.
verify:
	.ci/run lint build unit simulator

fix:
	dotnet format Quorate.slnx

nightly:
	SEEDS=$(SEEDS) .ci/run nightly
