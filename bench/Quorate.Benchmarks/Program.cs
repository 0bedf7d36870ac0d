using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Running;
using BenchmarkDotNet.Toolchains.InProcess.Emit;

// `eng/check changes-cost` measures the merge of these files.
if (args is ["chain", var folder, var increments, var putsEach])
{
    var chain = new Quorate.Benchmarks.SyntheticChain();
    Console.WriteLine(chain.Write(folder, int.Parse(increments), int.Parse(putsEach)));
    return;
}

// `dotnet run -c Release --project bench/Quorate.Benchmarks -- --filter '*'`
// Benchmarks run in process. Otherwise BenchmarkDotNet would generate a project, which would inherit this repository's
// build settings and lock files.
var config = DefaultConfig.Instance.AddJob(Job.Default.WithToolchain(InProcessEmitToolchain.Instance).AsDefault());
BenchmarkSwitcher.FromAssembly(typeof(Quorate.Benchmarks.StoreBenchmarks).Assembly).Run(args, config);
