using System.Runtime.InteropServices;
using Quorate.Compare;
using Quorate.TestKit;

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

if (settings.Subject == Subject.Distance && !Distance.IsIsolated)
{
    return await Distance.RunIsolatedAsync(args) ? 0 : 1;
}

if (settings.LoadExecutable is null
    && settings.Subject is not (Subject.Distance or Subject.EqualRates or Subject.Folders or Subject.Operations))
{
    // A Native AOT load generator needs no warm-up and leaves more CPU for the nodes.
    await Checkout.RunAsync(
        "dotnet", "publish", "bench/Quorate.Load", "-c", "Release", "-r", RuntimeInformation.RuntimeIdentifier,
        "-p:PublishAot=true", "--artifacts-path", Settings.LoadFolder + "/work", "-o", Settings.LoadFolder);
}

var (page, title, nodes) = settings.Subject switch
{
    Subject.LargeStore => ("beside-etcd-large", $"Beside etcd, with {settings.Keys:N0} keys", "Three nodes of each"),
    Subject.Growth => ("growth", "As the store grows", "The node"),
    Subject.Folders => ("beside-etcd-folders", "Beside etcd, listing folders", "One node of each"),
    Subject.Operations => ("beside-etcd-operations", "Beside etcd, other operations", "One node of each"),
    Subject.TlsCost => ("tls", "Beside plaintext", "Three nodes of each"),
    Subject.Distance => ("beside-etcd-distance", "Beside etcd, across regions", "Three nodes of each"),
    Subject.Footprint => ("beside-etcd-footprint", "Beside etcd, on a small cluster", "Three nodes of each"),
    Subject.EqualRates => ("beside-etcd-rates", "Beside etcd, at equal rates", "Three nodes of each"),
    _ => ("beside-etcd", "Beside etcd", "Three nodes of each"),
};
var baseline = settings.Contenders[0];
var etcd = baseline.IsEtcd ? ", " + await Checkout.RunAsync(baseline.Build.Command[0], "--version") : "";
if (settings.IsAlone)
{
    nodes = "Three nodes";
    (page, title) = settings.Subject == Subject.LargeStore
        ? ("restart", $"Restart with {settings.Keys:N0} keys")
        : ("table", "Throughput and latency");
}
else if (!baseline.IsEtcd)
{
    (page, title) = (page.Replace("etcd", "before"), title.Replace("etcd", "an earlier build"));
}

var report = new Report(page, settings.Keep);
report.Line($"# {title}");
report.Line();
report.Line($"`bench/compare {string.Join(' ', args)}`");
report.Line();
report.Line($"{nodes} and the load on one machine and one disk, every write synced; keys of 16 bytes and "
    + $"values of 256 unless stated, over gRPC. {RuntimeInformation.OSDescription}, "
    + $"{Environment.ProcessorCount} processors, .NET {Environment.Version}{etcd.Split('\n')[0]}.");
foreach (var contender in settings.Contenders.Where(static contender => !contender.IsEtcd))
{
    report.Line($"`{contender.Name}` is {await contender.Build.ReadVersionAsync()}.");
}

report.Line();
var isClean = await (settings.Subject switch
{
    Subject.LargeStore => new LargeStore(settings, report).MeasureAsync(),
    Subject.Growth => new Growth(settings, report).MeasureAsync(),
    Subject.Folders => new Folders(settings, report).MeasureAsync(),
    Subject.Operations => new Operations(settings, report).MeasureAsync(),
    Subject.TlsCost => new TlsCost(settings, report).MeasureAsync(),
    Subject.Distance => new Distance(settings, report).MeasureAsync(),
    Subject.Footprint => new Footprint(settings, report).MeasureAsync(),
    Subject.EqualRates => new EqualRates(settings, report).MeasureAsync(),
    _ => new Throughput(settings, report).MeasureAsync(),
});
report.End();
return isClean ? 0 : 1;
