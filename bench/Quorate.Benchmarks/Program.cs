using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Running;
using BenchmarkDotNet.Toolchains.InProcess.Emit;

// `dotnet run -c Release --project bench/Quorate.Benchmarks -- --filter '*'`
// Benchmarks run in process. Otherwise BenchmarkDotNet would generate a project, which would inherit this repository's
// build settings and lock files.
var config = DefaultConfig.Instance.AddJob(Job.Default.WithToolchain(InProcessEmitToolchain.Instance).AsDefault());
BenchmarkSwitcher.FromAssembly(typeof(Quorate.Benchmarks.StoreBenchmarks).Assembly).Run(args, config);
