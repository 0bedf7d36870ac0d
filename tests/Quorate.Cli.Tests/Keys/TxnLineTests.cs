using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Tests.Keys;

/// <summary>The lines of a transaction, in etcdctl's grammar.</summary>
public sealed class TxnLineTests
{
    [Theory]
    [InlineData("mod(\"key1\") > \"0\"", "ModRevision key1 Greater 0")]
    [InlineData("m(\"key1\") > \"0\"", "ModRevision key1 Greater 0")]
    [InlineData("create(\"a b\") = \"7\"", "CreateRevision a b Equal 7")]
    [InlineData("c(\"a\") != \"7\"", "CreateRevision a NotEqual 7")]
    [InlineData("version(\"a\") < \"2\"", "Version a Less 2")]
    [InlineData("ver(\"a\") < \"2\"", "Version a Less 2")]
    [InlineData("value(\"a\") = \"x \\\"y\\\")\"", "Value a Equal x \"y\")")]
    [InlineData("val(\"a) = \") > \"x\"", "Value a) =  Greater x")]
    [InlineData("lease(\"a\") = \"694d77aa9e38260f\"", "Lease a Equal 694d77aa9e38260f")]
    [InlineData("mod(key1)>0", "ModRevision key1 Greater 0")]
    [InlineData("  val( `a\\n` ) = grün  ", "Value a\\n Equal grün")]
    public void Comparison_line_is_parsed(string line, string expected)
    {
        var compare = CompareLine.Read(line);

        var than = compare switch
        {
            Compare.Version version => $"{version.Than}",
            Compare.CreateRevision create => $"{create.Than}",
            Compare.ModRevision mod => $"{mod.Than}",
            Compare.Lease lease => $"{lease.Than}",
            _ => $"{((Compare.Value)compare).Than}",
        };
        Assert.Equal(expected, $"{compare.GetType().Name} {compare.Keys.Key} {compare.Result} {than}");
    }

    [Theory]
    [InlineData("mod \"key1\" > \"0\"", "is not a comparison such as mod(\"key\") > \"0\"")]
    [InlineData("mod(\"key1\") >= \"0\"", "is not a comparison")]
    [InlineData("mod(\"key1\") >", "is not a comparison")]
    [InlineData("mod(\"key1) > \"0\"", "is not a comparison")]
    [InlineData("size(\"key1\") > \"0\"", "'size' cannot be compared; use version, create, mod, value or lease")]
    [InlineData("mod(\"key1\") > \"few\"", "\"few\" is not a whole number")]
    [InlineData("lease(\"key1\") = \"xyz\"", "\"xyz\" is not a hexadecimal lease id")]
    [InlineData("val(\"\\q\") = \"a\"", "has an invalid escape")]
    public void Invalid_comparison_shows_the_expected_syntax(string line, string expected)
    {
        var fault = Assert.Throws<CommandException>(() => CompareLine.Read(line));

        Assert.Contains(expected, fault.Message);
        Assert.Equal(ExitCodes.Usage, fault.ExitCode);
    }

    [Fact]
    public void Put_accepts_the_arguments_of_the_put_command()
    {
        var put = Assert.IsType<Op.Put>(
            new RequestLine().Read("put key1 \"new \\xff\" --lease=1f --prev-kv"));

        Assert.Equal(("key1", "1f"), ($"{put.Key}", $"{put.Options!.Lease.Value:x}"));
        Assert.Equal([.. "new "u8, 0xff], put.Value.ToArray());
        Assert.True(put.Options.ReturnPrevious);
    }

    [Theory]
    [InlineData("put key1 -", "-")]
    [InlineData("put -- --odd -5", "-5")]
    [InlineData("put key1 \"\"", "")]
    public void Put_value_is_taken_literally(string line, string value) =>
        Assert.Equal(value, $"{Assert.IsType<Op.Put>(new RequestLine().Read(line)).Value}");

    [Fact]
    public void Get_and_del_take_ranges()
    {
        var line = new RequestLine();

        var get = Assert.IsType<Op.Get>(line.Read("get --prefix true --keys-only --limit 3 --order DESCEND"));
        var del = Assert.IsType<Op.Delete>(line.Read("del a c --prev-kv"));

        Assert.Equal((KeyRange.Prefix("true"), 3, true, SortOrder.Descending),
            (get.Keys, get.Options!.Limit, get.Options.KeysOnly, get.Options.Order));
        Assert.Equal((KeyRange.Between("a", "c"), true), (del.Keys, del.Options!.ReturnPrevious));
    }

    [Theory]
    [InlineData("set a b", "unknown command 'set'")]
    [InlineData("put a", "VALUE is missing")]
    [InlineData("put a b c", "unexpected argument 'c'")]
    [InlineData("get", "KEY is missing")]
    [InlineData("get a --prefx", "unknown option '--prefx', did you mean '--prefix'?")]
    [InlineData("del --prefix \"\"", "use --all if you mean to delete them all")]
    public void Invalid_request_is_explained(string line, string expected)
    {
        var fault = Assert.Throws<CommandException>(() => new RequestLine().Read(line));

        Assert.Contains(expected, fault.Message);
    }
}
