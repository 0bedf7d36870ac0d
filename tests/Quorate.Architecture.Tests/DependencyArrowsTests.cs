using System.Xml.Linq;

namespace Quorate.Architecture.Tests;

/// <summary>Checks the project files against the dependency diagram in ARCHITECTURE.md.</summary>
public sealed class DependencyArrowsTests
{
    // The allowed project references. All others are forbidden.
    private static readonly (string Project, string[] MayUse)[] Arrows =
    [
        ("Quorate.Raft", []),
        ("Quorate.Mvcc", []),
        ("Quorate.Storage", ["Quorate.Raft"]),
        ("Quorate.Node", ["Quorate.Raft", "Quorate.Storage", "Quorate.Mvcc"]),
        ("Quorate.Protocol", []),
        ("Quorate.Server", ["Quorate.Node", "Quorate.Protocol", "Quorate.Client"]),
        ("Quorate.Client", ["Quorate.Protocol"]),
        ("Quorate.Extensions", ["Quorate.Client"]),
        ("Quorate.DistributedLock", ["Quorate.Client"]),
        ("Quorate.ServiceDiscovery", ["Quorate.Client"]),
        ("Quorate.Orleans", ["Quorate.Client"]),
        ("Quorate.Aspire.Hosting", ["Quorate.Cli"]),
        ("Quorate.Testing", ["Quorate.Server"]),
        ("Quorate.Cli", ["Quorate.Server", "Quorate.Client"]),
    ];

    [Fact]
    public void Product_projects_have_only_allowed_references()
    {
        Finding.AssertNone(
            from project in ProjectFile.Under("src")
            from used in project.Projects
            where !Arrows.Any(arrow => arrow.Project == project.Name && arrow.MayUse.Contains(used))
            select new Finding(project.File, 1, $"references {used}"));
    }

    [Fact]
    public void Every_product_project_has_a_dependency_rule()
    {
        var found = ProjectFile.Under("src").Select(project => project.Name);

        Assert.Equal(Arrows.Select(arrow => arrow.Project).Order(), found.Order());
    }

    [Theory]
    [InlineData("Quorate.Raft")]
    [InlineData("Quorate.Mvcc")]
    public void Projects_listed_as_dependency_free_reference_no_project_package_or_framework(string name)
    {
        var project = new ProjectFile($"src/{name}/{name}.csproj");

        Assert.Empty(project.Projects);
        Assert.Empty(project.Packages);
        Assert.Empty(project.Frameworks);
    }

    [Fact]
    public void Only_the_server_the_executable_and_service_discovery_reference_the_web_framework()
    {
        var users = ProjectFile.Under("src").Where(project => project.Frameworks.Count > 0);

        Assert.Equal(
            ["Quorate.Cli", "Quorate.Server", "Quorate.ServiceDiscovery"],
            users.Select(project => project.Name).Order());
    }

    [Fact]
    public void Internals_are_visible_only_to_product_projects_their_tests_the_simulator_the_fuzzer_and_benchmarks()
    {
        // "quorate" is the assembly name of Quorate.Cli.
        string[] always =
        [
            .. Arrows.Select(arrow => arrow.Project), "quorate",

            // The server's tests need the same internal types as the server.
            "Quorate.Server.Tests",
            "Quorate.Simulator", "Quorate.Simulator.Tests", "Quorate.Benchmarks", "Quorate.Fuzz",
        ];

        Finding.AssertNone(
            from project in ProjectFile.Under("src", "tests", "bench", "eng")
            from friend in project.Friends
            where friend != $"{project.Name}.Tests" && !always.Contains(friend)
            select new Finding(project.File, 1, $"opens its internals to {friend}"));
    }

    [Fact]
    public void The_product_never_references_tests_or_benches()
    {
        var outside = ProjectFile.Under("tests", "bench", "eng").Select(project => project.Name).ToList();

        Finding.AssertNone(
            from project in ProjectFile.Under("src")
            from used in project.Projects
            where outside.Contains(used)
            select new Finding(project.File, 1, $"references {used}"));
    }

    [Fact]
    public void Every_project_is_in_the_solution()
    {
        // This project is exempt: it benchmarks another library, which the solution should not have to restore.
        const string byHand = "bench/Quorate.DotNextFront/Quorate.DotNextFront.csproj";
        var solution = XDocument.Parse(Repository.Read("Quorate.slnx"));
        var listed = solution.Descendants("Project").Select(project => project.Attribute("Path")!.Value);
        var present = ProjectFile.Under("src", "tests", "bench", "eng", "samples").Select(project => project.File);

        Assert.Equal(present.Order(StringComparer.Ordinal), listed.Append(byHand).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Every_project_keeps_its_lock_file()
    {
        Finding.AssertNone(
            from project in ProjectFile.Under("src", "tests", "bench", "eng", "samples")
            where !Repository.Exists($"{Path.GetDirectoryName(project.File)}/packages.lock.json")
            select new Finding(project.File, 1, "has no packages.lock.json beside it"));
    }

    [Fact]
    public void Package_versions_are_exact_and_in_one_place()
    {
        var central = XDocument.Parse(Repository.Read("Directory.Packages.props"));

        Assert.All(
            central.Descendants("PackageVersion"),
            package => Assert.Matches(@"^\d+(\.\d+)+$", package.Attribute("Version")!.Value));
    }
}
