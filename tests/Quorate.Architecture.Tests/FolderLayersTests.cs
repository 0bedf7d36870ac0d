namespace Quorate.Architecture.Tests;

/// <summary>The layer check finds real references and ignores text that only looks like one.</summary>
public sealed class FolderLayersTests
{
    private static readonly Dictionary<string, int> Layers = new() { ["Low"] = 0, ["High"] = 1, ["Beside"] = 1 };

    [Theory]
    [InlineData("private readonly Engine _engine;")]
    [InlineData("object Make() => new Engine();")]
    [InlineData("int Size => Engine.Size;")]
    [InlineData("int Size => Quorate.P.Engine.Size;")]
    [InlineData("List<Engine> All = [];")]
    [InlineData("public Engine? Engine { get; }")]
    [InlineData("bool Is(object o) => o is Engine;")]
    [InlineData("string Text => $\"size {Engine.Size} of {(true ? \"a\" : \"b\")}\";")]
    [InlineData("string Url = \"http://a\"; char Quote = '\"'; Engine Field;")]
    public void A_reference_to_a_higher_layer_is_a_violation(string member) => Assert.Equal(
        "p/Low/Part.cs:3: Low must not use Engine, which is in High", Assert.Single(Check("Low", member)).ToString());

    [Theory]
    [InlineData("// Engine engine")]
    [InlineData("/* new Engine() */")]
    [InlineData("string Text = \"\\\" Engine.Size\" + $\"{1} Engine.Size {{Engine}}\" + @\"\\\"\" Engine.Size\";")]
    [InlineData("string Text = \"\"\"\n \" Engine.Size\n \"\"\";")]
    [InlineData("int Engine { get; } int Twice => Engine * 2;")]
    [InlineData("int Of(Car car) => car.Engine;")]
    [InlineData("Car Make() => new(Engine: 1) { Engine = 2 };")]
    [InlineData("enum Kind { Wheel, Engine }")]
    public void A_type_name_in_a_comment_string_or_member_name_is_not_a_layer_violation(string member) =>
        Assert.Empty(Check("Low", member));

    [Fact]
    public void A_folder_may_reference_its_own_types_but_not_those_of_another_folder_in_the_same_layer()
    {
        Assert.Empty(Check("High/Inner", "Engine Field;"));
        Assert.Single(Check("Beside", "Engine Field;"));
    }

    [Fact]
    public void A_folder_without_an_assigned_layer_is_a_violation() =>
        Assert.Equal("the folder Other has no layer", Assert.Single(Check("Other", "")).What);

    private static IEnumerable<Finding> Check(string folder, string member) => FolderLayers.Violations(
        "p", Layers,
        new Dictionary<string, string>
        {
            ["p/High/Engine.cs"] = "internal sealed record class Engine;",
            [$"p/{folder}/Part.cs"] = $"internal sealed class Part\n{{\n    {member}\n}}",
        });
}
