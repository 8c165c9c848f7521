package problem

const reflashForApplication = "[or if discard] otherwise flash the card again, because a board keeps its first " +
	"application. That erases the card's data"

// Why an SD card is not prepared.
var (
	NoCard = cause("card/none",
		"insert the flashed card again, and open its boot partition in your file manager to mount it\n"+
			"[if] if it is mounted elsewhere, name the folder with `agent card DIR`\n"+
			"[if mention] if the image has no FAT partition, boot it and use `agent install HOST`")
	CardDenied = cause("card/denied", "[if] if that is the card, unmount it, and open it in your own file manager to "+
		"mount it as your user\n[if or] otherwise insert the flashed card, and mount its boot partition")
	SeveralCards  = cause("card/several", "name one of them with `agent card DIR`")
	CardNameTaken = cause("card/name-taken", "choose another name\n[if or mention] if this card is for the same board, "+
		"prepare it without --name. Once the board has joined, name it with `agent hostname {NAME} --board BOARD`")
	CardNameOffline = cause("card/name-offline", "[if or] if that board is gone for good, run `agent forget {NAME}` first")
	CardIsOwn       = cause("card/own",
		"name the boot partition of a card in a card reader\n"+
			"[if mention] to add this computer itself to a fleet, use `agent join --profile FILE`")
	CardIsNoImage = cause("card/no-image",
		"name the card's boot partition, which is usually called bootfs or system-boot\n"+
			"[mention] for an image without cloud-init, boot it and use `agent install HOST`")
	CardLacksCloudInit = cause("card/no-cloud-init",
		"[mention] boot the board with SSH enabled, and use `agent install HOST`\n"+
			"[or] or flash a current Raspberry Pi OS or Ubuntu Server")
	CardIsOfOtherCluster = cause("card/other-cluster",
		"[if] if you meant that fleet, name its profile with --profile\n"+
			"[or if discard] otherwise flash the card again, but only if that fleet can do without it, because that "+
			"erases its data")
	CardHasVendorData = cause("card/vendor-data",
		"move its settings into user-data, and delete it\n"+
			"[or mention] or boot the board as it is, and use `agent install HOST`")
	CardDisablesVendorData = cause("card/vendor-data-off",
		"remove the key vendor_data from user-data, and run the command again")
	CardDisablesCloudInit = cause("card/cloud-init-off",
		"remove that setting, and run the command again\n"+
			"[or mention] or boot the board as it is, and use `agent install HOST`")
	CardEndedCloudInit = cause("card/cloud-init-ended",
		"[mention] boot the board, and use `agent install HOST`\n"+
			"[or discard] or flash the card again, which erases its data, and prepare it before its first boot")
	CardHasOddUserData = cause("card/user-data", "correct user-data, and run the command again")
	CardHasOddMetaData = cause("card/instance-id",
		"make meta-data a valid YAML file with the line `{LINE}`, and run the command again")
	CardLacksMetaData = cause("card/no-meta-data",
		"[if] if the card has never booted, create an empty file called meta-data, and run the command again\n"+
			"[or if mention] otherwise boot the board as it is, and use `agent install HOST`")
	CardHasDefaultPassword = cause("card/default-password",
		"set `ssh_pwauth: false` in the card's user-data, and run the command again\n"+
			"[if] if the card has booted before, also log in and change that password, because cloud-init applies "+
			"the setting only at the first boot")
	CardIsOneTooMany = cause("card/too-many",
		"switch on the boards that you have prepared, wait until `agent status` shows their cluster, and run this "+
			"command again. This card will then only join\n"+
			"[or] or set `boards` in your profile to the number of boards that you have, and prepare all cards again\n"+
			"[or if risky] only if you have erased the earlier cards, delete {FILE} to count from zero, and add "+
			"--bootstrap")
	CardSetsUpOther = cause("card/sets-up-other",
		"[if] if the card has never booted, remove that setup from bootcmd in user-data, and run the command again\n"+
			reflashForApplication)
	CardHasOtherApplication = cause("card/other-application",
		"[if] if the board has not booted with that file yet, delete it, and run the command again\n"+
			reflashForApplication)
	CardHasBadCmdline = cause("card/cmdline", "correct that file, or flash the card again")
	CardIsReadOnly    = cause("card/read-only",
		"check the lock switch on the card or its adapter, and mount the partition as your own user with write access")
	CardIsFull = cause("card/full",
		"delete files that the image does not need from that partition, or flash the card again")
)
