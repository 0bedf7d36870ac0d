#:property PublishAot=false
// Run this before every commit: `dotnet run eng/verify.cs`, or `make verify`. It never modifies a source file. It
// checks formatting, builds, runs the tests (which also check the links in the docs), and runs the simulator with 200
// seeds. It continues after a failure so that one run reports everything, and exits with 1 if anything failed.

using System.Diagnostics;

(string Name, string Arguments)[] steps =
[
    ("restore, locked", "restore --locked-mode -v quiet"),
    ("format", "format whitespace Quorate.slnx --verify-no-changes --no-restore"),
    ("build", "build --no-restore --nologo -v quiet"),
    ("tests, document links", "test --no-build --nologo"),
    ("200 seeds", "run --project tests/Quorate.Simulator -c Release -- --from 1 --seeds 200"),
];

var results = steps.Select(step => (step.Name, Result: Run(step.Name, step.Arguments))).ToList();

Console.WriteLine();
foreach (var (name, (passed, elapsed)) in results)
{
    Console.WriteLine($"{(passed ? "ok    " : "FAILED")} {elapsed.TotalSeconds,6:F1} s  {name}");
}

return results.All(result => result.Result.Passed) ? 0 : 1;

static (bool Passed, TimeSpan Elapsed) Run(string name, string arguments)
{
    Console.WriteLine($"\n== {name}: dotnet {arguments}");
    var clock = Stopwatch.StartNew();
    using var process = Process.Start(new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = Root() })
        ?? throw new InvalidOperationException("dotnet cannot be started.");
    process.WaitForExit();
    return (process.ExitCode == 0, clock.Elapsed);
}

// Searches upward for the folder that holds the solution.
static string Root()
{
    var at = new DirectoryInfo(Environment.CurrentDirectory);
    while (at is not null && !File.Exists(Path.Combine(at.FullName, "Quorate.slnx")))
    {
        at = at.Parent;
    }

    return at?.FullName ?? throw new InvalidOperationException("Run it inside the repository.");
}
