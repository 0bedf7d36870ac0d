using System.Text.RegularExpressions;

namespace Quorate.Architecture.Tests;

/// <summary>
/// Checks the files that list each library's public API, such as PublicAPI.Shipped.txt. The public API analyzer
/// separately checks that the code matches those files.
/// </summary>
public sealed class PublicApiTests
{
    public static TheoryData<string> Libraries =>
        [.. ProjectFile.Under("src").Select(project => project.Name).Where(name => name != "Quorate.Cli")];

    [Theory]
    [MemberData(nameof(Libraries))]
    public void Every_library_lists_its_released_api(string library) =>
        Assert.Contains(
            Repository.Lines($"src/{library}/PublicAPI.Shipped.txt"),
            line => line.StartsWith($"{library}.", StringComparison.Ordinal));

    // These assemblies are implementation details of Quorate.Server. Their public types stay for compatibility.
    [Theory]
    [InlineData("Quorate.Raft", 38)]
    [InlineData("Quorate.Storage", 44)]
    [InlineData("Quorate.Mvcc", 87)]
    [InlineData("Quorate.Node", 86)]
    public void Bundled_library_has_no_new_public_type(string library, int types) => Assert.Equal(
        types,
        Repository.Lines($"src/{library}/PublicAPI.Shipped.txt")
            .Concat(Repository.Lines($"src/{library}/PublicAPI.Unshipped.txt"))
            .Count(static line => Regex.IsMatch(line, @"^Quorate\.\w+\.\w+(<\w+>)?$")));

    // The analyzer allows removing a public member if it is listed as *REMOVED*, so this test forbids that marker.
    [Theory]
    [MemberData(nameof(Libraries))]
    public void No_released_member_is_marked_as_removed(string library) =>
        Finding.AssertNone(Finding.InLines(
            [$"src/{library}/PublicAPI.Shipped.txt", $"src/{library}/PublicAPI.Unshipped.txt"],
            line => line.StartsWith("*REMOVED*", StringComparison.Ordinal) ? "removes a released member" : null));
}
