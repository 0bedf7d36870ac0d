[assembly: AssemblyTrait("Tier", "Extended")]
