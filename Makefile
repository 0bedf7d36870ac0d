# Verbs only. Everything they do is a command you can also type.
SEEDS ?= 2000
SIMULATOR = dotnet run --project tests/Quorate.Simulator -c Release --

.PHONY: build test system sim mutants bench package verify fix nightly

build:
	dotnet build --nologo

test:
	dotnet test --nologo

system:
	tests/system

# `make sim` runs SEEDS seeds from 1, `make sim SEED=42` replays one with its trace.
sim:
	$(SIMULATOR) $(if $(SEED),--seed $(SEED) --trace,--from 1 --seeds $(SEEDS))

# Every mutant must be caught; the table says by which checker at which seed.
mutants:
	dotnet run eng/mutants.cs

bench:
	dotnet run eng/bench.cs

# Executables, archives and the Debian package, in artifacts/package.
package:
	dotnet run eng/package.cs

# The gate of every change. It never writes.
verify:
	dotnet run eng/verify.cs

fix:
	dotnet format Quorate.slnx

nightly:
	$(SIMULATOR) --from 1 --seeds 20000
	for file in tests/Quorate.Simulator/workloads/*.json; do \
		$(SIMULATOR) --from 1 --seeds $(SEEDS) --workload $$(basename $$file .json) || exit 1; done
	COMPAT_SEEDS=1-100 dotnet test tests/Quorate.Compat.Tests --filter RandomCalls
	$(MAKE) mutants
	dotnet run eng/fuzz.cs
	dotnet run --project eng/Quorate.Checks -- all
	tests/compat/run
	$(MAKE) bench
