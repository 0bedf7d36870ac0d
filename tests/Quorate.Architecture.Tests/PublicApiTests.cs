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

    // The analyzer allows removing a public member if it is listed as *REMOVED*, so this test forbids that marker.
    [Theory]
    [MemberData(nameof(Libraries))]
    public void No_released_member_is_marked_as_removed(string library) =>
        Finding.AssertNone(Finding.InLines(
            [$"src/{library}/PublicAPI.Shipped.txt", $"src/{library}/PublicAPI.Unshipped.txt"],
            line => line.StartsWith("*REMOVED*", StringComparison.Ordinal) ? "removes a released member" : null));
}
