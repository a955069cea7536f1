import Console
import Simulation

Console.exit(SimulatorCommand.main(Arguments.texts, reading: FileReader.read, note: Console.complain))
