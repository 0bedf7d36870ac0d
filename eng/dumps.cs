#:project Quorate.Eng/Quorate.Eng.csproj
#:property PublishAot=false
// Does a large store go through kvload and kvsave unchanged, in a shell whose heap is far smaller?
//
//   dotnet run eng/dumps.cs -- [--mib 100] [--heap-mib 48] [--build FOLDER] [--port-base 26800]
//
// Random pairs of 1 KiB are loaded as JSON lines, saved as XML, loaded over the wiped store and saved as JSON lines,
// each at the next of three nodes. Exit code: 0 the last file is the first, 1 otherwise, 2 wrong options.

using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Quorate.Eng;

if (!Arguments.TryRead(args, "dumps", Read, out var given))
{
    return 2;
}

var folder = Checkout.NewFolder("dumps");
File.WriteAllLines(Path.Combine(folder, "first.jsonl"), Enumerable.Range(0, given.MiB * 1024).Select(LineOf));
await using var cluster = new Cluster(folder, given.PortBase, nodes: 3, given.Build);
await cluster.StartAllAsync();
string[] commands = ["kvload -R first.jsonl", "kvsave between.xml", "kvload -R between.xml", "kvsave last.jsonl"];
foreach (var (i, command) in commands.Index())
{
    if (!await RunShellAsync(command, cluster.Nodes[i % 3]))
    {
        return 1;
    }
}

if (HashOf("first.jsonl") != HashOf("last.jsonl") || !await cluster.HashesAgreeAsync(TimeSpan.FromMinutes(1)))
{
    Console.WriteLine($"the files or the nodes DIFFER; see {folder}");
    return 1;
}

Console.WriteLine("the last file is the first, and the nodes' hashes agree");
await cluster.StopAllAsync();
Directory.Delete(folder, recursive: true);
return 0;

static (int MiB, int HeapMiB, Build Build, int PortBase) Read(Arguments arguments) => (
    arguments.Number("--mib", 100), arguments.Number("--heap-mib", 48),
    Build.In(arguments.Text("--build", Checkout.Root)), arguments.Number("--port-base", 26_800));

static string LineOf(int number)
{
    var key = Convert.ToBase64String(Encoding.ASCII.GetBytes($"dump/{number:d9}"));
    return $$"""{"key":"{{key}}","value":"{{Convert.ToBase64String(RandomNumberGenerator.GetBytes(1024))}}"}""";
}

string HashOf(string name)
{
    using var file = File.OpenRead(Path.Combine(folder, name));
    return Convert.ToHexString(SHA256.HashData(file));
}

async Task<bool> RunShellAsync(string command, ClusterNode node)
{
    string[] words = [.. given.Build.Command.SkipLast(1), "shell", "-n", "-c", command, "--endpoints", node.Url];
    var (clock, peak) = (Stopwatch.StartNew(), 0L);
    using var shell = Process.Start(new ProcessStartInfo(words[0], words[1..])
    {
        WorkingDirectory = folder,
        Environment = { ["DOTNET_GCHeapHardLimit"] = $"{(long)given.HeapMiB << 20:x}" },
    })!;
    try
    {
        for (; !shell.WaitForExit(50); shell.Refresh())
        {
            peak = Math.Max(peak, shell.PeakWorkingSet64);
        }
    }
    catch (InvalidOperationException)
    {
        // It has ended between the two looks.
        await shell.WaitForExitAsync();
    }

    Console.WriteLine($"{command} at {node.Name}: {clock.Elapsed.TotalSeconds:F1} s, {peak >> 20} MiB resident");
    return shell.ExitCode == 0;
}
