using System.Runtime.InteropServices;
using Quorate.Compare;
using Quorate.Eng;

if (args.Contains("--help"))
{
    Console.WriteLine(Settings.Help);
    return 0;
}

Settings settings;
try
{
    settings = Settings.Read(new Arguments(args));
}
catch (ArgumentException e)
{
    Console.Error.WriteLine($"compare: {e.Message} (see bench/compare --help)");
    return 2;
}

// Compiled ahead of time, it needs no warming up, and leaves the processor to the nodes.
await Checkout.RunAsync(
    "dotnet", "publish", "bench/Quorate.Load", "-c", "Release", "-r", RuntimeInformation.RuntimeIdentifier,
    "-p:PublishAot=true", "--artifacts-path", Settings.LoadFolder + "/work", "-o", Settings.LoadFolder);

var report = new Report(settings.IsLarge ? "beside-etcd-large" : "beside-etcd", settings.Keep);
var etcd = await Checkout.RunAsync(settings.Contenders[0].Build.Command[0], "--version");
report.Line(settings.IsLarge ? $"# Beside etcd, with {settings.Keys:N0} keys" : "# Beside etcd");
report.Line();
report.Line($"`bench/compare {string.Join(' ', args)}`");
report.Line();
report.Line("Three nodes of each and the load on one machine and one disk, every write synced; keys of 16 bytes and "
    + $"values of 256 over gRPC. {RuntimeInformation.OSDescription}, {Environment.ProcessorCount} processors, "
    + $".NET {Environment.Version}, {etcd.Split('\n')[0]}.");
report.Line();
var isClean = settings.IsLarge
    ? await new LargeStore(settings, report).MeasureAsync()
    : await new Throughput(settings, report).MeasureAsync();
report.End();
return isClean ? 0 : 1;
