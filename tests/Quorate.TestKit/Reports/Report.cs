using System.Text;

namespace Quorate.TestKit;

/// <summary>Prints results as they are added, and optionally saves them under <c>bench/results</c>.</summary>
public sealed class Report(string name, bool keep)
{
    private readonly StringBuilder _text = new();

    public void Line(string line = "")
    {
        Console.WriteLine(line);
        _text.AppendLine(line);
    }

    public void End()
    {
        if (keep)
        {
            var file = Path.Combine(Checkout.Root, "bench", "results", name + ".md");
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllText(file, _text.ToString());
        }
    }
}
